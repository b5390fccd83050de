//go:build linux || darwin || windows

package shell

import (
	"slices"
	"strings"

	"github.com/c-bata/go-prompt"
)

// stripTypedPrefix strips an already typed prefix from the suggestions if any is wider than room columns. It tries the
// parent path first, then the whole typed word. If namesOnly is set, it strips the parent path even if they fit.
func stripTypedPrefix(list []prompt.Suggest, line string, room int, namesOnly bool) []prompt.Suggest {
	short := list
	word := line[strings.LastIndexByte(line, ' ')+1:]
	parent := word[:strings.LastIndexByte(word, '/')+1]
	for _, typed := range []string{parent, word} {
		strip := (namesOnly && typed == parent) || slices.ContainsFunc(short, func(s prompt.Suggest) bool { return displayWidth(s.Text) > room })
		if !strip || slices.ContainsFunc(list, func(s prompt.Suggest) bool { return !strings.HasPrefix(s.Text, typed) || s.Text == typed }) {
			break
		}

		short = slices.Clone(list)
		for i := range short {
			short[i].Text = short[i].Text[len(typed):]
		}
	}
	return short
}
