package backup

import (
	"bytes"
	"slices"
	"strings"

	"github.com/zooctl/zooctl/internal/ops/jsondiff"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/watch"
)

// Description describes how a znode differs between two trees.
type Description struct {
	Action string   `json:"action"` // create, change or delete, going from the first tree to the second
	Path   string   `json:"path"`
	Note   string   `json:"note,omitempty"`
	Diff   []string `json:"diff,omitempty"`
}

// Values of Description.Note, for differences that a line diff would not show.
const (
	noteTrailingNewline = "only by the newline at the end, which editors add"
	noteJSONFormat      = "only in the form of the JSON"
	noteLineEndings     = "only by the line ends, which Windows and git change: '* -text' in .gitattributes keeps them"
)

// Describe formats the difference. JSON values are compared by field, other text by line, and ACLs by entry.
func (d Difference) Describe() Description {
	s := Description{Action: "change", Path: d.Path}
	switch {
	case d.isOmitted():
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

// DescribeMeaning is like [Difference.Describe] but reports only semantic differences. It disregards JSON
// formatting, the differences selected by ignore, and the given JSON fields, such as ".host". differs is
// false if no difference remains.
func (d Difference) DescribeMeaning(ignore Ignore, fields []string) (s Description, differs bool) {
	if d.A == nil || d.B == nil || d.isOmitted() {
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
		return nil, noteTrailingNewline
	case bytes.Equal(unix(before), unix(after)):
		return nil, noteLineEndings
	}

	lines = watch.Diff(before, after)
	if len(lines) == 0 {
		return nil, noteJSONFormat
	}
	return lines, ""
}

// aclLines returns diff lines for changed ACL entries, or for all entries of a new znode with a restricted
// ACL.
func (d Difference) aclLines() []string {
	switch {
	case d.A == nil && !isPlainOpen(d.B.ACL):
		return aclEntriesOnlyIn(d.B.ACL, nil, "+")
	case d.ACL():
		return slices.Concat(aclEntriesOnlyIn(d.A.effectiveACL(), d.B.effectiveACL(), "-"), aclEntriesOnlyIn(d.B.effectiveACL(), d.A.effectiveACL(), "+"))
	}
	return nil
}

// aclEntriesOnlyIn returns a diff line, prefixed with sign, for each entry of acl that is not in other.
func aclEntriesOnlyIn(acl, other []wire.ACL, sign string) []string {
	var lines []string
	for _, e := range acl {
		if !slices.Contains(other, e) {
			lines = append(lines, sign+"acl "+ops.FormatACL(e))
		}
	}
	return lines
}

// withoutFields removes the diff lines for the given JSON fields and their nested values.
func withoutFields(lines, fields []string) []string {
	return slices.DeleteFunc(lines, func(line string) bool {
		return slices.ContainsFunc(fields, func(field string) bool {
			rest, ok := strings.CutPrefix(line[1:], field)
			return ok && strings.IndexAny(rest, " .[") == 0
		})
	})
}
