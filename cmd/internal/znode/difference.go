package znode

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/cmd/internal/report/display"
	"github.com/zooctl/zooctl/cmd/internal/report/valuetext"
	"github.com/zooctl/zooctl/internal/ops/content"
	"github.com/zooctl/zooctl/ops/backup"
	"github.com/zooctl/zooctl/ops/watch"
)

// difference is the output of diff and plan for one znode.
type difference = backup.Description

// differencesView renders each difference as one row, followed by its diff lines.
func differencesView(events func(func(difference, error) bool)) render.View {
	return render.Stream[difference]{
		Events: events,
		Columns: []render.Column[difference]{
			{Name: "action", Cell: func(d difference) any { return d.Action }},
			{Name: "path", Cell: func(d difference) any { return render.Path(d.Path) }},
			{Name: "note", Cell: func(d difference) any { return d.Note }},
		},
		Below: func(d difference) []string { return d.Diff },
	}
}

// isTerminalText reports whether the output is text or a table on a terminal, where values are decoded.
func isTerminalText(a *cli.App) bool { return a.IO.Terminal && !display.IsStructured(a.IO.Output) }

// readableDiff returns diff lines for display. On a terminal, it replaces the leading lines, which compare the stored
// bytes, with a comparison of the decoded values. It keeps the lines about ACLs.
func readableDiff(a *cli.App, lines []string, before, after []byte) []string {
	if len(lines) == 0 || !isTerminalText(a) {
		return lines
	}

	decoded := valuetext.Diff(before, after, a.IO.Output == "wide")
	if decoded == nil {
		return lines
	}

	stored := watch.Diff(before, after)
	// If lines does not begin with the diff of the stored values, the values were ignored or a note describes them.
	if len(stored) == 0 || !slices.Equal(stored, lines[:min(len(stored), len(lines))]) {
		return lines
	}
	return append(decoded, lines[len(stored):]...)
}

// nodeValue returns the value of a znode, which may be absent.
func nodeValue(n *backup.Node) []byte {
	if n == nil {
		return nil
	}
	return n.Data
}

// ignoreFlags holds the parsed --ignore values.
type ignoreFlags struct {
	backup.Ignore

	fields []string // JSON fields, such as .host
}

const ignoreHelp = "`WHAT`: ignore differences in acl (ACLs), newline (trailing newlines), /PATTERN (matching subtrees)"

// parseIgnoreForCompare parses --ignore for diff, plan and apply. fields says whether .FIELD values are
// allowed. It registers each pattern and field so that the user is warned if it matches nothing.
func parseIgnoreForCompare(a *cli.App, cmd *cobra.Command, values []string, fields bool) (ignoreFlags, error) {
	g, err := parseIgnoreValues(cmd, values, fields)
	for _, text := range g.Paths {
		a.IO.Selectors(cmd).AddSubtrees("--ignore", text, "no znode")
	}

	for _, name := range g.fields {
		field, parseErr := content.ParseField(name)
		a.IO.Selectors(cmd).AddInValues("--ignore "+name+" matches no field of a JSON value", func(data []byte) bool {
			_, err := content.Field(data, field)
			return err == nil && parseErr == nil
		})
	}
	return g, err
}

func parseIgnoreValues(cmd *cobra.Command, values []string, fields bool) (ignoreFlags, error) {
	var g ignoreFlags
	for _, v := range values {
		switch {
		case v == "acl":
			g.ACL = true
		case v == "newline":
			g.Newline = true
		case strings.HasPrefix(v, "/"):
			g.Paths = append(g.Paths, v)
		case strings.HasPrefix(v, ".") && fields:
			g.fields = append(g.fields, v)
		default:
			return g, cli.UsageErrorf(cmd, `--ignore %s: expected "acl", "newline" or a znode path pattern such as /app/locks`, v)
		}
	}

	if err := g.Check(); err != nil {
		return g, cli.UsageErrorf(cmd, "--ignore: %v", err)
	}
	return g, nil
}

const noCountersHelp = "omit sequence counters and versions, so that the output changes only when the data changes"

const copyIgnoreHelp = "`WHAT`: leave out ACLs (\"acl\") or the source subtrees that match /PATTERN; may be repeated"

// parseIgnoreForCopy parses --ignore for cp and export, which accept only "acl" and path patterns.
func parseIgnoreForCopy(a *cli.App, cmd *cobra.Command, values []string) (backup.Ignore, error) {
	for _, v := range values {
		if v != "acl" && !strings.HasPrefix(v, "/") {
			return backup.Ignore{}, cli.UsageErrorf(cmd, "--ignore %s: expected acl or /PATTERN", v)
		}
	}
	g, err := parseIgnoreValues(cmd, values, false)
	for _, text := range g.Paths {
		a.IO.Selectors(cmd).AddSubtrees("--ignore", text, "no znode of the source")
	}
	return g.Ignore, err
}
