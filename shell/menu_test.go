//go:build linux || darwin || windows

package shell

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/c-bata/go-prompt"
	"github.com/stretchr/testify/assert"
)

// Loading the descriptions of the suggestions must not change the completion menu's layout, whether the list of
// suggestions is complete or truncated.
func TestCompletionMenuKeepsItsLayoutWhenDescriptionsLoad(t *testing.T) {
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

// An ellipsis is two columns wide in East Asian locales. RUNEWIDTH_EASTASIAN is read only at startup, so the test
// reruns itself in a child process with that variable set.
func TestCompletionMenuFitsWindowWhenEllipsisIsTwoColumnsWide(t *testing.T) {
	if os.Getenv("RUNEWIDTH_EASTASIAN") != "1" {
		cmd := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$")
		cmd.Env = append(os.Environ(), "RUNEWIDTH_EASTASIAN=1")
		out, err := cmd.CombinedOutput()
		assert.NoError(t, err, "output of the child process:\n%s", out)
		return
	}

	long := strings.Repeat("x", 30)
	unstyled := strings.NewReplacer(normalText, "", faintText, "")
	for columns := 3; columns < 40; columns++ {
		m := newMenu("get ", []prompt.Suggest{{Text: long + "a" + long, Description: long}, {Text: long + "b"}}, make([]Suggestion, 2))
		m.arrange(columns, 2)
		for _, row := range m.draw(columns, 2, 0, false) {
			assert.LessOrEqual(t, displayWidth(unstyled.Replace(row)), columns, "width of the row %q", row)
		}
	}
}

func TestCompletionMenuDecodesZnodeNamesButInsertsThemAsStored(t *testing.T) {
	const provider, hostile = "/p/dubbo%3A%2F%2F10.0.0.1%3A20880", "/p/x%3A%2F%2F%1B%5B2J"
	m := newMenu("get /p/", []prompt.Suggest{{Text: provider}, {Text: hostile}}, []Suggestion{{Total: 2}, {}})
	m.arrange(80, 12)
	assert.Equal(t, []string{"/p/dubbo://10.0.0.1:20880", hostile}, m.labels, "labels of znodes")

	m.step(1)
	assert.Equal(t, "get "+provider, m.line(), "line with the first entry")

	m = newMenu("source /p/", []prompt.Suggest{{Text: provider}}, []Suggestion{{}})
	m.arrange(80, 12)
	assert.Equal(t, []string{provider}, m.labels, "labels of files")
}
