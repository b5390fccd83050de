package znode

import (
	"bytes"
	"encoding/json"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/render"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/backup"
	"github.com/zooctl/zooctl/ops/watch"
	"github.com/zooctl/zooctl/ops/wire"
)

// difference is the output of diff and plan for one znode.
type difference struct {
	Action string   `json:"action"` // what makes the old state like the new one: create, change or delete
	Path   string   `json:"path"`
	Note   string   `json:"note,omitempty"`
	Diff   []string `json:"diff,omitempty"`

	sameJSON bool // the data has the same fields, in another form
}

// Notes for values that differ invisibly.
const (
	onlyNewline = "only by the newline at the end, which editors add"
	onlyForm    = "only in the form of the JSON"
	onlyWindows = "only by the line ends, which Windows and git change: '* -text' in .gitattributes keeps them"
)

// differenceOf describes how a znode changes. One of the two may be nil.
func differenceOf(path string, from, to *backup.Node) difference {
	d := difference{Action: "change", Path: path}
	var before, after []byte
	if from == nil {
		d.Action = "create"
	} else {
		before = from.Data
	}
	if to == nil {
		d.Action = "delete"
	} else {
		after = to.Data
	}
	d.Diff = watch.Diff(before, after)
	if d.Action == "change" && !bytes.Equal(before, after) {
		d.sameJSON = len(d.Diff) == 0 && isJSON(before) && isJSON(after)
		if d.Note = noteOn(before, after, d.sameJSON); d.Note != "" {
			d.Diff = nil
		}
	}
	if (backup.Difference{A: from, B: to}).ACL() {
		was, is := aclOf(from), aclOf(to)
		d.Diff = slices.Concat(d.Diff, onlyIn(was, is, "-"), onlyIn(is, was, "+"))
	}
	return d
}

// noteOn describes an invisible difference between two values, or returns "".
func noteOn(before, after []byte, sameJSON bool) string {
	withoutNewline := func(data []byte) []byte { return bytes.TrimSuffix(data, []byte("\n")) }
	unix := func(data []byte) []byte { return bytes.ReplaceAll(data, []byte("\r\n"), []byte("\n")) }
	switch {
	case bytes.Equal(withoutNewline(before), withoutNewline(after)):
		return onlyNewline
	case bytes.Equal(unix(before), unix(after)):
		return onlyWindows
	case sameJSON:
		return onlyForm
	}
	return ""
}

// isJSON reports whether data is an object or a list.
func isJSON(data []byte) bool {
	data = bytes.TrimSpace(data)
	return len(data) > 0 && (data[0] == '{' || data[0] == '[') && json.Valid(data)
}

func aclOf(n *backup.Node) []wire.ACL {
	if n.ACL == nil {
		return wire.WorldACL()
	}
	return n.ACL
}

// onlyIn lists the entries of an ACL that the other one does not have.
func onlyIn(acl, other []wire.ACL, sign string) []string {
	var lines []string
	for _, e := range acl {
		if !slices.Contains(other, e) {
			lines = append(lines, sign+"acl "+ops.FormatACL(e))
		}
	}
	return lines
}

// differences returns the view of a stream of differences.
func differences(events func(func(difference, error) bool)) render.View {
	return render.Stream[difference]{
		Events: events,
		Columns: []render.Column[difference]{
			{Name: "action", Cell: func(d difference) any { return d.Action }},
			{Name: "path", Cell: func(d difference) any { return d.Path }},
			{Name: "note", Cell: func(d difference) any { return d.Note }},
		},
		Below: func(d difference) []string { return d.Diff },
	}
}

// ignored is the value of --ignore.
type ignored struct {
	backup.Ignore

	fields []string
}

const ignoreHelp = "differences that do not count: `WHAT` is acl, newline for one at the end, or /PATTERN for a znode and all below it"

func parseIgnore(cmd *cobra.Command, values []string, fields bool) (ignored, error) {
	var g ignored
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
			return g, cli.Misused(cmd, "--ignore %s: want acl, newline or /PATTERN", v)
		}
	}
	return g, nil
}

// withoutFields removes the lines about fields of JSON that are ignored.
func (g ignored) withoutFields(lines []string, from, to *backup.Node) []string {
	if len(g.fields) == 0 || from == nil || to == nil || !json.Valid(from.Data) || !json.Valid(to.Data) {
		return lines
	}
	return slices.DeleteFunc(lines, func(line string) bool {
		return slices.ContainsFunc(g.fields, func(field string) bool {
			rest, ok := strings.CutPrefix(line[1:], field)
			return ok && strings.IndexAny(rest, " .[") == 0
		})
	})
}
