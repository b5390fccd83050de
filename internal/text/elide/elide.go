// Package elide shortens names, values and lists for display.
package elide

import (
	"slices"
	"unicode"

	"github.com/zooctl/zooctl/internal/text/palette"
)

// ellipsis replaces an omitted part. It is two columns wide in East Asian locales.
const ellipsis = "…"

// maxContext is the number of characters of a word that are kept on each side of a difference.
const maxContext = 10

// minEndLength is the number of characters at each end of a name that take priority over that context.
const minEndLength = 3

// Name shortens name to the given number of columns, replacing each omitted part with an ellipsis. In order of
// priority, it keeps the first character that distinguishes the name from each sibling, a few characters at both
// ends, the words around the differences, and more of both ends. width returns the number of columns that a text
// occupies.
func Name(name palette.Text, siblings []string, columns int, width func(string) int) palette.Text {
	if width(name.Plain) <= columns {
		return name
	}
	if columns < width(ellipsis) {
		return palette.Text{}
	}

	runes := []rune(name.Plain)
	s := selection{runes: runes, kept: make([]bool, len(runes)), freeColumns: columns - width(ellipsis), width: width}
	offsets := make([]int, 0, len(runes)+1)
	for offset := range name.Plain {
		offsets = append(offsets, offset)
	}

	points := differences(name.Plain, offsets, siblings)
	for _, at := range points {
		s.keep(at)
	}
	s.keepEnds(minEndLength)
	for _, at := range points {
		s.keepWord(at, 1)
		s.keepWord(at, -1)
	}
	s.keepEnds(len(runes))

	return s.apply(name, append(offsets, len(name.Plain)))
}

// differences returns the indexes of the characters at which name first differs from each sibling, in descending
// order. offsets holds the byte offset of each character.
func differences(name string, offsets []int, siblings []string) (points []int) {
	for _, sibling := range siblings {
		if sibling == name {
			continue
		}
		common := 0
		for common < min(len(name), len(sibling)) && name[common] == sibling[common] {
			common++
		}
		next, _ := slices.BinarySearch(offsets, common+1)
		points = append(points, next-1)
	}

	slices.Sort(points)
	slices.Reverse(points)
	return slices.Compact(points)
}

// selection records which characters of a name are shown.
type selection struct {
	runes       []rune
	kept        []bool
	freeColumns int // columns not yet used by characters or ellipses
	width       func(string) int
}

func (s *selection) isOmitted(i int) bool { return i >= 0 && i < len(s.kept) && !s.kept[i] }

// keep selects character i if it fits, and reports whether it is selected.
func (s *selection) keep(i int) bool {
	if s.kept[i] {
		return true
	}

	cost := s.width(string(s.runes[i]))
	switch before, after := s.isOmitted(i-1), s.isOmitted(i+1); {
	case before && after: // splits an ellipsis in two
		cost += s.width(ellipsis)
	case !before && !after: // replaces an ellipsis
		cost -= s.width(ellipsis)
	}

	if cost <= s.freeColumns {
		s.kept[i], s.freeColumns = true, s.freeColumns-cost
	}
	return s.kept[i]
}

// keepWord selects the letters and digits next to character at, in the direction of step.
func (s *selection) keepWord(at, step int) {
	for n := 1; n <= maxContext; n++ {
		i := at + n*step
		if i < 0 || i >= len(s.runes) || !unicode.In(s.runes[i], unicode.Letter, unicode.Digit, unicode.Mark) || !s.keep(i) {
			return
		}
	}
}

// keepEnds divides the remaining columns between the start and the end of the name, up to limit characters each.
func (s *selection) keepEnds(limit int) {
	for head, tail := 0, len(s.runes)-1; head <= tail && head < limit; head, tail = head+1, tail-1 {
		if !s.keep(head) || !s.keep(tail) {
			return
		}
	}
}

// apply returns the selected parts of name. Character i spans offsets[i] to offsets[i+1].
func (s *selection) apply(name palette.Text, offsets []int) palette.Text {
	var parts []palette.Text
	for from, to := 0, 0; from < len(s.kept); from = to {
		for to < len(s.kept) && s.kept[to] == s.kept[from] {
			to++
		}
		if s.kept[from] {
			parts = append(parts, name.Slice(offsets[from], offsets[to]))
		} else {
			parts = append(parts, palette.Text{Plain: ellipsis})
		}
	}
	return palette.Join(parts...)
}
