//go:build linux || darwin || windows

package shell

import (
	"strings"
	"testing"

	"github.com/c-bata/go-prompt"
	"github.com/stretchr/testify/assert"
)

// If suggestions are too wide for the menu, their labels omit the prefix that the user has typed. Selecting a shortened
// entry must still insert its full text.
func TestCompletionMenuOmitsTypedPrefixInNarrowWindow(t *testing.T) {
	for _, c := range []struct {
		line string
		room int
		list []string
		want []string
	}{
		{"get /app/o", 10, []string{"/app/one", "/app/other"}, []string{"/app/one", "/app/other"}},
		{"get /app/o", 9, []string{"/app/one", "/app/other"}, []string{"one", "other"}},
		{"get /app/", 9, []string{"/app/one", "/app/other"}, []string{"one", "other"}},
		{"get /app/x", 9, []string{"/app/axe", "/app/boxes"}, []string{"axe", "boxes"}},
		{"get /app/lock-", 9, []string{"/app/lock-001", "/app/lock-002"}, []string{"lock-001", "lock-002"}},
		{"get /app/lock-", 7, []string{"/app/lock-001", "/app/lock-002"}, []string{"001", "002"}},
		{"get /app/lock-0", 7, []string{"/app/lock-0", "/app/lock-01"}, []string{"lock-0", "lock-01"}},
		{"get /app/lock-0", 6, []string{"/app/lock-0", "/app/lock-01"}, []string{"lock-0", "lock-01"}}, // omitting the prefix would leave an empty label
		{"cl", 3, []string{"cluster", "clear"}, []string{"uster", "ear"}},
		{"", 3, []string{"cluster"}, []string{"cluster"}},
	} {
		var list []prompt.Suggest
		for _, text := range c.list {
			list = append(list, prompt.Suggest{Text: text})
		}

		short := stripTypedPrefix(list, c.line, c.room, false)
		var got []string
		for i, s := range short {
			got = append(got, s.Text)
			m := menu{typed: c.line, entries: list, selected: i}
			assert.Equal(t, c.line[:strings.LastIndex(c.line, " ")+1]+c.list[i], m.line(), "line after selecting entry %d for %q", i, c.line)
		}
		assert.Equal(t, c.want, got, "labels for %q in %d columns", c.line, c.room)
	}
}
