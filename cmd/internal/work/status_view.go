package work

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/ensemble/status"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
)

// statusJSON is the JSON and YAML output of 'status'.
type statusJSON struct {
	Verdict status.Verdict        `json:"verdict"`
	Time    time.Time             `json:"time"`
	Path    string                `json:"path"`
	Recipes []status.Recipe       `json:"recipes"`
	Unread  []unreadableZnodeJSON `json:"unread"`
}

type unreadableZnodeJSON struct {
	Path  string `json:"path"`
	Error string `json:"error"`
}

func statusView(a *cli.App, root string, r *status.Report) render.View {
	value := statusJSON{Verdict: r.Verdict(), Time: r.Time.UTC(), Path: root, Recipes: append([]status.Recipe{}, r.Jobs...), Unread: []unreadableZnodeJSON{}}
	for _, e := range r.Unread {
		value.Unread = append(value.Unread, unreadableZnodeJSON{e.Path, e.Err.Error()})
	}

	stored := recipeFormatter{now: r.Time, terminal: a.IO.Terminal || a.IO.Output == "table", wide: a.IO.Output == "wide"}
	shown := stored
	shown.decodesNames = a.IO.Terminal && a.IO.Output == "text"
	isDecoded := func(j status.Recipe) bool { return shown.details(j) != stored.details(j) }

	table := render.Table[status.Recipe]{Rows: render.Rows(r.Jobs), Columns: shown.columns()}
	return statusTable{
		Value:          value,
		Table:          table,
		hasDecodedName: shown.decodesNames && slices.ContainsFunc(r.Jobs, isDecoded),
	}
}

// statusTable is the table of recipes. It implements [render.NameDecoder] for the client names in the details.
type statusTable struct {
	render.Listed[status.Recipe]
	hasDecodedName bool
}

var _ render.NameDecoder = statusTable{}

func (t statusTable) HasDecodedName() bool { return t.hasDecodedName }

// recipeFormatter formats recipes for the status table.
type recipeFormatter struct {
	now          time.Time
	terminal     bool // show ages instead of times, and shorten names
	wide         bool // do not shorten names
	decodesNames bool // see [render.Path]
}

// columns returns the table's columns. There are few, because the kinds of recipe share few metrics and the
// table must fit in 80 characters.
func (r recipeFormatter) columns() []render.Column[status.Recipe] {
	return []render.Column[status.Recipe]{
		{Name: "path", Cell: func(j status.Recipe) any { return render.Path(j.Path) }},
		{Name: "kind", Cell: func(j status.Recipe) any { return string(j.Kind) }},
		{
			Name: "state",
			Cell: func(j status.Recipe) any {
				return render.State{Word: string(j.State), Bad: j.Trouble != "" || j.State == status.Unknown}
			},
		},
		{Name: "details", Cell: func(j status.Recipe) any { return r.details(j) }},
	}
}

// details lists the metrics that apply to a recipe. It omits minor metrics that are zero.
func (r recipeFormatter) details(j status.Recipe) string {
	var parts []string
	add := func(name, value, remark string) {
		if value != "" {
			parts = append(parts, name+" "+value+remark)
		}
	}

	switch j.Kind {
	case recipelayout.Pool, recipelayout.Queue: // add skips the metrics that do not apply to this kind
		add("backlog", formatCount(j.Backlog), r.ageSuffix(j.Oldest))
		add("running", formatNonZero(j.Running), r.ageSuffix(j.Since))
		add("delayed", formatNonZero(j.Delayed), "")
		add("done", formatNonZero(j.Done), "")
		add("dead", formatNonZero(j.Dead), "")
		add("workers", formatCount(j.Workers), "")
		add("failing", r.clientNames(j.Failing), "")
		if leader, known := j.Holders.Get(); !j.Holders.IsZero() && (!known || len(leader) > 0) {
			add("leader", r.clientNames(j.Holders), "")
		}
	case recipelayout.Lock, recipelayout.Election:
		age := r.ageSuffix(j.Since)
		// Show when the leader joined, because no znode records the time of a takeover.
		if _, known := j.Since.Get(); known && r.terminal && j.Kind == recipelayout.Election {
			age = " (joined " + r.timestamp(j.Since) + ")"
		}
		add(holderNoun(j), r.clientNames(j.Holders), age)
		add("waiters", formatNonZero(j.Waiters), r.ageSuffix(j.Oldest))
	case recipelayout.Semaphore:
		add("permits", clientCount(j.Holders), totalSuffix(j.Permits))
		if holders, _ := j.Holders.Get(); len(holders) > 0 {
			add(holderNoun(j), r.clientNames(j.Holders), r.ageSuffix(j.Since))
		}
		add("waiters", formatNonZero(j.Waiters), r.ageSuffix(j.Oldest))
	case recipelayout.Barrier:
		add("members", clientCount(j.Members), totalSuffix(j.Needed)+r.ageSuffix(j.Since)+r.ageSuffix(j.Oldest)+r.namesSuffix(j.Members))
	case recipelayout.Latch:
		add("hits", formatCount(j.Hits), totalSuffix(j.Needed)+r.ageSuffix(j.Since))
	case recipelayout.Group, recipelayout.Shards:
		add("keys", formatCount(j.Keys), "")
		add("failing keys:", r.failingKeys(j.FailingKeys), "")
		add("members", clientCount(j.Members), r.namesSuffix(j.Members))
	case recipelayout.Once:
		add("last success", r.lastSuccess(j), "")
		add("first try", r.timestamp(j.Tried), "")
		if f := j.Failure; f != nil {
			add("last failure", r.timestamp(status.KnownMetric(f.At))+" by "+r.runClient(f.Who, f.Process), " ("+f.Reason+")")
		}
		add("locks", strings.Join(j.Locks, " "), "")
	}

	if j.State == status.Blocked {
		parts = append(parts, "no session owns the first znode")
	}
	return cmp.Or(strings.Join(parts, ", "), "-")
}

// failingKeys names the first keys, with the age of the oldest failure.
func (r recipeFormatter) failingKeys(keys []status.FailingKey) string {
	if len(keys) == 0 {
		return ""
	}
	names := make([]status.Client, len(keys))
	for i, k := range keys {
		names[i].Who = k.Key
	}
	return r.clientNames(status.KnownMetric(names)) + r.ageSuffix(status.KnownMetric(keys[0].Since))
}

func holderNoun(j status.Recipe) string {
	holders, _ := j.Holders.Get()
	switch {
	case j.Kind == recipelayout.Election:
		return "leader"
	case len(holders) > 1:
		return "holders"
	}
	return "holder"
}

// formatMetric formats f with text. It returns "" if the metric is not applicable, and "-" if it is unknown.
func formatMetric[T any](f status.Metric[T], text func(T) string) string {
	value, known := f.Get()
	switch {
	case f.IsZero():
		return ""
	case !known:
		return "-"
	}
	return text(value)
}

func formatCount(f status.Metric[int]) string { return formatMetric(f, strconv.Itoa) }

func formatNonZero(f status.Metric[int]) string {
	if n, known := f.Get(); known && n == 0 {
		return ""
	}
	return formatCount(f)
}

func clientCount(f status.Metric[[]status.Client]) string {
	return formatMetric(f, func(all []status.Client) string { return strconv.Itoa(len(all)) })
}

func totalSuffix(total status.Metric[int]) string {
	if total.IsZero() {
		return ""
	}
	return " of " + formatCount(total)
}

// Limits on the client names in a table row. JSON output contains all names.
const (
	maxNamesShown = 3
	maxNameWidth  = 32
)

func (r recipeFormatter) clientNames(f status.Metric[[]status.Client]) string {
	return formatMetric(f, func(all []status.Client) string {
		var names []string
		for _, c := range all[:min(len(all), maxNamesShown)] {
			names = append(names, r.formatName(cmp.Or(c.Who, c.Session, "(unnamed)")))
		}
		if more := len(all) - len(names); more > 0 {
			names = append(names, fmt.Sprint("+", more))
		}
		return strings.Join(names, " ")
	})
}

func (r recipeFormatter) formatName(who string) string {
	if r.decodesNames {
		who = render.ReadableName(who)
	}
	if r.terminal && !r.wide && render.Width(who) > maxNameWidth {
		return render.Truncate(who, maxNameWidth-1) + "…"
	}
	return who
}

// runClient formats the client that ran a --once or --once-per job. On a terminal, it adds the host and PID
// of a client that used --id.
func (r recipeFormatter) runClient(who, process string) string {
	if r.terminal && process != "" {
		return r.formatName(who) + " on " + process
	}
	return r.formatName(who)
}

func (r recipeFormatter) namesSuffix(f status.Metric[[]status.Client]) string {
	if all, _ := f.Get(); len(all) == 0 {
		return ""
	}
	return ": " + r.clientNames(f)
}

// pipedTimeLayout is the time format that all tables use in piped output.
const pipedTimeLayout = "2006-01-02T15:04:05.000Z"

// ageSuffix formats the age of the oldest client or item as a parenthesized suffix.
func (r recipeFormatter) ageSuffix(f status.Metric[time.Time]) string {
	if f.IsZero() {
		return ""
	}
	return " (" + formatMetric(f, func(t time.Time) string {
		if r.terminal {
			return render.ShortAge(r.now.Sub(t))
		}
		return "since " + t.Format(pipedTimeLayout)
	}) + ")"
}

func (r recipeFormatter) timestamp(f status.Metric[time.Time]) string {
	return formatMetric(f, func(t time.Time) string {
		if r.terminal && t.Sub(r.now) > time.Hour {
			return render.ShortAge(t.Sub(r.now)) + " in the future"
		}
		if r.terminal {
			return render.ShortAge(r.now.Sub(t)) + " ago"
		}
		return t.Format(pipedTimeLayout)
	})
}

func (r recipeFormatter) lastSuccess(j status.Recipe) string {
	switch {
	case j.Success.IsZero() && !j.Tried.IsZero():
		return "never"
	case j.By == "":
		return r.timestamp(j.Success)
	}
	return r.timestamp(j.Success) + " by " + r.runClient(j.By, j.Process)
}
