//go:build unix

package hints

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestNamedPlaceholdersInMessageAreReplacedWithValues(t *testing.T) {
	const hint Hint = "`zooctl mv {from} {to}/x` moves {from}; the server's `zooctl help mv` explains it"
	want := `'zooctl mv "/a b" /c/x' moves /a b; the server's 'zooctl help mv' explains it`
	assert.Equal(t, want, hint.With("/a b", "/c"), "hint with its values")
}

// A flag such as --context is added to each zooctl command in a message. The exceptions are commands that need no
// connection, such as "zooctl help", and commands that already specify their servers.
func TestSuggestedCommandsInheritConnectionFlags(t *testing.T) {
	for text, want := range map[string]string{
		"'zooctl health' or 'zooctl ls /'":      "'zooctl --context p health' or 'zooctl --context p ls /'",
		"zooctl rm /a":                          "zooctl --context p rm /a",
		"'zooctl cluster ls', 'zooctl help'":    "'zooctl cluster ls', 'zooctl help'",
		"'zooctl --servers h:1 undo' undoes it": "'zooctl --servers h:1 undo' undoes it",
	} {
		assert.Equal(t, want, WithTargetFlags(text, []string{"--context", "p"}), "WithTargetFlags(%q)", text)
	}
}

func TestCommandIsExtractedFromHintEvenIfArgumentsContainQuotes(t *testing.T) {
	const hint Hint = "`zooctl diff disk:{dir} {dir}`"
	for _, dir := range []string{"plain", "it's here", `it's "$so" `, `'$'`} {
		text := hint.With(dir) + " shows it's so"
		assert.Equal(t, hint.With(dir), text[:endOfCommand(text, 0)], "command at the start of %q", text)
	}
}

// FuzzShReadsTheValuesOfACommand inserts arbitrary arguments into a command line that zooctl would suggest to the user,
// and checks that sh parses each argument back unchanged.
func FuzzShReadsTheValuesOfACommand(f *testing.F) {
	for _, value := range []string{"", "/a b", `it's "so"`, "$HOME`id`\\", "~", "*", "{x}", "a;b#", "zooctl ls", "/a 'zooctl ls'"} {
		f.Add(value)
	}

	f.Fuzz(func(t *testing.T, value string) {
		if strings.Contains(value, "\x00") {
			return
		}

		const hint Hint = "`zooctl rm disk:{value}:/x {value}`"
		flags := []string{"--context", value}
		quoted := WithTargetFlags(hint.With(value), flags)
		for _, line := range []string{quoted[1 : len(quoted)-1], WithTargetFlags(hint.Line(value), flags)} {
			got, err := exec.Command("sh", "-c", `zooctl() { printf '%s|' "$@"; }; `+line).Output()
			want := "--context|" + value + "|rm|disk:" + value + ":/x|" + value + "|"
			require.NoError(t, err, "arguments that sh parsed from %s", line)
			assert.Equal(t, want, string(got), "arguments that sh parsed from %s", line)
		}
	})
}
