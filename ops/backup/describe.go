package backup

import (
	"bytes"
	"slices"
	"strings"

	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/internal/jsondiff"
	"github.com/zooctl/zooctl/ops/watch"
	"github.com/zooctl/zooctl/ops/wire"
)

// Description says how a znode differs between two trees.
type Description struct {
	Action string   `json:"action"` // what makes the first tree like the second: create, change or delete
	Path   string   `json:"path"`
	Note   string   `json:"note,omitempty"`
	Diff   []string `json:"diff,omitempty"`
}

// Notes for values that differ invisibly.
const (
	onlyNewline = "only by the newline at the end, which editors add"
	onlyForm    = "only in the form of the JSON"
	onlyWindows = "only by the line ends, which Windows and git change: '* -text' in .gitattributes keeps them"
)

// Describe lists what differs: by field in JSON, by line in other text, and by entry in ACLs.
func (d Difference) Describe() Description {
	s := Description{Action: "change", Path: d.Path}
	switch {
	case d.omitted():
		s.Note = "unknown: one location was written without this subtree"
		return s
	case d.A == nil:
		s.Action = "create"
		s.Diff = watch.Diff(nil, d.B.Data)
	case d.B == nil:
		s.Action = "delete"
		s.Diff = watch.Diff(d.A.Data, nil)
	default:
		s.Diff, s.Note = describeData(d.A.Data, d.B.Data)
	}
	s.Diff = append(s.Diff, d.aclLines()...)
	return s
}

// DescribeMeaning is [Difference.Describe] without what is ignored, the form of JSON, and some of its
// fields, such as ".host". differs is false if nothing is left.
func (d Difference) DescribeMeaning(ignore Ignore, fields []string) (s Description, differs bool) {
	if d.A == nil || d.B == nil || d.omitted() {
		return d.Describe(), true
	}
	s = Description{Action: "change", Path: d.Path}
	if !ignore.sameData(d.A.Data, d.B.Data) {
		lines, isJSON := jsondiff.Diff(d.A.Data, d.B.Data)
		if isJSON && len(d.A.Data) > 0 && len(d.B.Data) > 0 {
			s.Diff = withoutFields(lines, fields)
		} else {
			s.Diff, s.Note = describeData(d.A.Data, d.B.Data)
			differs = true
		}
	}
	if !ignore.ACL {
		s.Diff = append(s.Diff, d.aclLines()...)
	}
	return s, differs || len(s.Diff) > 0
}

// describeData returns the lines that differ, or a note if the difference is invisible.
func describeData(before, after []byte) (lines []string, note string) {
	unix := func(data []byte) []byte { return bytes.ReplaceAll(data, []byte("\r\n"), []byte("\n")) }
	switch {
	case bytes.Equal(before, after):
		return nil, ""
	case bytes.Equal(withoutNewline(before), withoutNewline(after)):
		return nil, onlyNewline
	case bytes.Equal(unix(before), unix(after)):
		return nil, onlyWindows
	}
	lines = watch.Diff(before, after)
	if len(lines) == 0 {
		return nil, onlyForm
	}
	return lines, ""
}

// aclLines lists the entries that change, and those of a new znode that is not open to every client.
func (d Difference) aclLines() []string {
	switch {
	case d.A == nil && !isWorld(d.B.ACL):
		return onlyIn(d.B.ACL, nil, "+")
	case d.ACL():
		return slices.Concat(onlyIn(d.A.acl(), d.B.acl(), "-"), onlyIn(d.B.acl(), d.A.acl(), "+"))
	}
	return nil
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

// withoutFields removes the lines about some fields and everything in them.
func withoutFields(lines, fields []string) []string {
	return slices.DeleteFunc(lines, func(line string) bool {
		return slices.ContainsFunc(fields, func(field string) bool {
			rest, ok := strings.CutPrefix(line[1:], field)
			return ok && strings.IndexAny(rest, " .[") == 0
		})
	})
}
