package watch

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/aymanbagabas/go-udiff/lcs"
	"github.com/rogpeppe/go-internal/diff"

	"github.com/zooctl/zooctl/internal/ops/jsondiff"
)

// Diff describes the changes from one value to another, with a line for each removed ("-") or added ("+")
// item: fields if both values are JSON, otherwise lines. For binary data it reports only the sizes.
func Diff(before, after []byte) []string {
	if bytes.Equal(before, after) {
		return nil
	}
	if fields, ok := jsondiff.Diff(before, after); ok {
		return fields
	}
	if !utf8.Valid(before) || !utf8.Valid(after) {
		return []string{fmt.Sprintf("-%d bytes", len(before)), fmt.Sprintf("+%d bytes", len(after))}
	}
	return diffLines(before, after)
}

// diffLines computes a line diff in two steps, each of which is fast for any input. The first aligns lines
// that are unique in both values. The second computes a minimal diff of each region in between, where lines
// repeat. On its own, the second step would give up after about a hundred changes.
func diffLines(before, after []byte) []string {
	var all, removed, added []string
	flush := func() {
		for _, d := range lcs.DiffLines(removed, added) {
			all = append(all, prefixLines("-", removed[d.Start:d.End])...)
			all = append(all, prefixLines("+", added[d.ReplStart:d.ReplEnd])...)
		}
		removed, added = nil, nil
	}

	unified := diff.Diff("", withFinalNewline(before), "", withFinalNewline(after))
	_, hunks, _ := strings.Cut(string(unified), "@@\n")
	for line := range strings.SplitSeq(hunks, "\n") { // the final empty string flushes the last change
		switch {
		case strings.HasPrefix(line, "-"):
			removed = append(removed, line[1:])
		case strings.HasPrefix(line, "+"):
			added = append(added, line[1:])
		case removed != nil || added != nil:
			flush()
		}
	}
	return all
}

// withFinalNewline returns text with a newline after its last line.
func withFinalNewline(text []byte) []byte {
	if len(text) == 0 || text[len(text)-1] == '\n' {
		return text
	}
	return append(slices.Clip(text), '\n')
}

func prefixLines(mark string, all []string) []string {
	out := make([]string, len(all))
	for i, l := range all {
		out[i] = mark + l
	}
	return out
}
