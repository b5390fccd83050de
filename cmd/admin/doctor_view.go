package admin

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/render"
	"github.com/zooctl/zooctl/ops/doctor"
)

// maxFindingsShown is the number of findings per rule in text output. JSON and YAML have all.
const maxFindingsShown = 10

func showReport(a *cli.App, r *doctor.Report) error {
	for _, u := range r.Unchecked {
		a.Notice(fmt.Sprintf("not checked on %s: %s; no answer to %s: %s", strings.Join(u.Servers, ", "), strings.Join(u.Rules, ", "), strings.Join(u.Words, ", "), u.Why))
	}
	shown, hidden := make(map[string]int), make(map[string]int)
	var rows []doctor.Finding
	for _, f := range r.Findings {
		shown[f.Rule]++
		if shown[f.Rule] <= maxFindingsShown {
			rows = append(rows, f)
		} else {
			hidden[f.Rule]++
		}
		hidden[f.Rule] += f.More
	}
	if err := a.Print(render.Listed[doctor.Finding]{Value: r, Table: render.Table[doctor.Finding]{Rows: render.Rows(rows), Columns: findingColumns}}); err != nil {
		return err
	}
	for _, f := range rows {
		if n := hidden[f.Rule]; n > 0 {
			a.Notice(fmt.Sprintf("%d more of %s", n, f.Rule))
			delete(hidden, f.Rule)
		}
	}
	if len(rows) == 0 {
		a.Notice(fmt.Sprintf("nothing found in %d znodes", r.Znodes))
	}
	return nil
}

var findingColumns = []render.Column[doctor.Finding]{
	{Name: "severity", Cell: func(f doctor.Finding) any {
		return render.State{Word: f.Severity.String(), Bad: f.Severity > doctor.Info}
	}},
	{Name: "rule", Cell: func(f doctor.Finding) any { return f.Rule }},
	{Name: "where", Cell: func(f doctor.Finding) any {
		if f.Where == "" {
			return "the ensemble"
		}
		return f.Where
	}},
	{Name: "evidence", Cell: func(f doctor.Finding) any { return f.Evidence }},
	{Name: "threshold", Cell: func(f doctor.Finding) any { return f.Threshold }, Wide: true},
	{Name: "source", Cell: func(f doctor.Finding) any { return f.Source }, Wide: true},
	{Name: "advice", Cell: func(f doctor.Finding) any { return f.Advice }},
}

// explainRule prints what a rule looks for, and why.
func explainRule(a *cli.App, cmd *cobra.Command, id string) error {
	r := doctor.Find(id)
	if r == nil {
		var ids []string
		for _, r := range doctor.Rules() {
			ids = append(ids, r.ID)
		}
		return cli.Misused(cmd, "--explain: %q is none of %s", id, strings.Join(ids, ", "))
	}
	type explained struct {
		Rule      string `json:"rule"`
		Severity  string `json:"severity"`
		Looks     string `json:"looksAt"`
		Threshold string `json:"threshold"`
		Source    string `json:"source"`
		Advice    string `json:"advice"`
		Deep      bool   `json:"deep"`
	}
	e := explained{r.ID, r.Severity.String(), r.Looks, r.Threshold(), r.Source, r.Advice, r.Deep}
	return a.Print(render.Record{Value: e, Fields: []render.Field{
		{Name: "rule", Value: e.Rule}, {Name: "severity", Value: e.Severity}, {Name: "looks at", Value: e.Looks}, {Name: "fires when", Value: e.Threshold},
		{Name: "source", Value: e.Source}, {Name: "advice", Value: e.Advice}, {Name: "needs --deep", Value: e.Deep},
	}})
}
