package valuetext

import (
	"bytes"
	"encoding/hex"
	"unicode/utf8"

	"github.com/zooctl/zooctl/ops/watch"
)

// maxBinaryDiffLines limits the diff of binary data in an unknown format, unless the whole diff is requested.
const maxBinaryDiffLines = 32

// Diff compares two values in the form that a terminal shows. It returns nil if that adds nothing to [watch.Diff],
// as for plain text. Binary data in an unknown format is compared by its printable runs. If those are equal, or if
// whole is set, it is compared as a hex dump.
func Diff(before, after []byte, whole bool) []string {
	if bytes.Equal(before, after) {
		return nil
	}

	a, b := Decode(before), Decode(after)
	if a.tooLarge || b.tooLarge || (len(a.notes)+len(b.notes) == 0 && utf8.Valid(before) && utf8.Valid(after)) {
		return nil
	}

	var lines []string
	if !whole {
		lines = watch.Diff([]byte(a.text+printableRuns(a.binary, "\n")), []byte(b.text+printableRuns(b.binary, "\n")))
	}
	partial := len(lines) > 0
	if !partial {
		lines = watch.Diff([]byte(a.text+hex.Dump(a.binary)), []byte(b.text+hex.Dump(b.binary)))
	}

	switch isBinary := a.binary != nil || b.binary != nil; {
	case len(lines) == 0:
		return []string{"(only the encoding or a header differs)"}
	case isBinary && !whole && (partial || len(lines) > maxBinaryDiffLines):
		return append(lines[:min(len(lines), maxBinaryDiffLines)], "(binary data; -o wide shows all changed bytes)")
	}
	return lines
}
