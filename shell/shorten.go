//go:build linux || darwin || windows

package shell

import (
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/c-bata/go-prompt"
)

// shorten strips an already typed prefix from the suggestions if any is wider than room columns. go-prompt
// would otherwise truncate their ends, which is where they differ. It tries the parent path first, then the
// whole typed word.
//
// go-prompt inserts a suggestion after the last separator in the line, so shorten also returns the separators
// that match the stripped prefix.
func shorten(list []prompt.Suggest, line string, room int) (short []prompt.Suggest, separators string) {
	short, separators = list, " "
	word := line[strings.LastIndex(line, separators)+1:]
	last, _ := utf8.DecodeLastRuneInString(word)
	for _, typed := range []struct{ text, separators string }{{word[:strings.LastIndexByte(word, '/')+1], "/ "}, {word, string(last)}} {
		fits := !slices.ContainsFunc(short, func(s prompt.Suggest) bool { return width(s.Text) > room })
		if fits || slices.ContainsFunc(list, func(s prompt.Suggest) bool { return !strings.HasPrefix(s.Text, typed.text) || s.Text == typed.text }) {
			break
		}
		if typed.text == "" {
			continue
		}
		short, separators = slices.Clone(list), typed.separators
		for i := range short {
			short[i].Text = short[i].Text[len(typed.text):]
		}
	}
	return short, separators
}
