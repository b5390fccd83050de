//go:build linux || darwin || windows

package shell

import (
	"fmt"
	"testing"

	"github.com/c-bata/go-prompt"
	"github.com/stretchr/testify/assert"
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
		assert.Equal(t, draw(""), draw("0 B"), "menu after the descriptions arrive (truncated=%v)", truncated)
	}
}
