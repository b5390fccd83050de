package admin

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/internal/ops/doctor"
)

// runWhatIf prints the predicted effect of losing the given servers. It returns an error unless the ensemble is
// certain to keep accepting writes.
func runWhatIf(a *cli.App, cmd *cobra.Command, servers *doctor.Servers, lose string) error {
	l, err := servers.Lost(lose)
	if err != nil {
		return cli.UsageErrorf(cmd, "--whatif: %v", err)
	}

	fields := []render.Field{
		{Name: "lost", Value: strings.Join(l.Lost, ", ")},
		{Name: "writes", Value: describeWritesAfterLoss(l)},
		{Name: "clients", Value: describeClientsAfterLoss(l)},
		{Name: "sessions", Value: describeSessionsAfterLoss(l)},
		{Name: "answer", Value: l.Answer},
	}

	notes := slices.Clone(l.Gaps)
	if slices.Contains(l.Unknown, "expiring") && !slices.Contains(l.Unknown, "voters") {
		notes = append(notes, "not checked: clients and sessions, which need cons and conf from every server")
	}

	if isTerminalText(a) {
		views := []render.View{render.Text{Text: formatSentence(a, summarizeLoss(l))}, render.Record{Fields: fields[1:4]}}
		err = printWithNotes(a, render.Parts{Value: l, Views: views}, notes)
	} else {
		for _, note := range notes {
			a.IO.Notice(note)
		}
		err = a.IO.Print(render.Record{Value: l, Fields: fields})
	}

	if err != nil || l.Serves {
		return err
	}
	return cli.Exit(exit.No)
}

// summarizeLoss formats the prediction as a sentence.
func summarizeLoss(l *doctor.Loss) string {
	without := "without " + strings.Join(l.Lost, ", ")
	if l.Answer == doctor.CannotTell {
		return "doctor cannot tell whether the ensemble goes on " + without
	}
	return "the ensemble " + l.Answer + " " + without
}

func describeWritesAfterLoss(l *doctor.Loss) string {
	switch {
	case l.Answer == doctor.Stops:
		return "stop: " + l.Why
	case l.Answer == doctor.CannotTell:
		return "cannot tell: " + l.Why
	case l.Elects:
		return "wait for the election of a leader, then go on with " + l.Why
	case slices.Contains(l.Unknown, "elects"):
		return "may wait for the election of a leader, then go on with " + l.Why
	}
	return "go on with " + l.Why
}

func describeSessionsAfterLoss(l *doctor.Loss) string {
	n := len(l.Expiring)
	switch {
	case n > 0:
		return fmt.Sprintf("%d may expire, as their timeouts are short: %s", n, strings.Join(l.Expiring[:min(n, maxFindingsShown)], ", "))
	case slices.Contains(l.Unknown, "expiring"):
		return "-"
	}
	return "none is too short to survive it"
}

func describeClientsAfterLoss(l *doctor.Loss) string {
	switch {
	case slices.Contains(l.Unknown, "moving"):
		return "-"
	case slices.Contains(l.Unknown, "stay"):
		return fmt.Sprintf("%d reconnect to other servers", l.Moving)
	}
	return fmt.Sprintf("%d reconnect to other servers, which have %d", l.Moving, l.Stay)
}
