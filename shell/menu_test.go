//go:build linux || darwin || windows

package shell

import (
	"fmt"
	"slices"
	"testing"

	"github.com/c-bata/go-prompt"
)

// A truncated list reports its total in a hidden entry. Both kinds of list must keep their layout.
func TestMenuKeepsItsColumnsWhenDescriptionsArrive(t *testing.T) {
	for _, truncated := range []bool{false, true} {
		draw := func(description string) []string {
			var entries []prompt.Suggest
			var sources []Suggestion
			for i := range 500 {
				name := fmt.Sprintf("node-%05d", i)
				entries = append(entries, prompt.Suggest{Text: name, Description: description})
				sources = append(sources, Suggestion{Text: name, Description: description})
			}
			sources[0].Total = len(sources)
			if truncated {
				sources[0].Total, sources[0].Hidden = 50000, true
			}
			m := newMenu("get n", entries, sources)
			m.arrange(80, 12)
			return m.draw(80, 12, 0, false)
		}
		if before, after := draw(""), draw("0 B"); !slices.Equal(before, after) {
			t.Errorf("truncated=%v: the first row changed from %q to %q", truncated, before[0], after[0])
		}
	}
}
