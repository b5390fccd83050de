//go:build unix

package hints

import (
	"os/exec"
	"strings"
	"testing"
)

func TestValuesAreFilledInByName(t *testing.T) {
	const hint Hint = "`zooctl mv {from} {to}/x` moves {from}; the server's `zooctl help mv` explains it"
	want := `'zooctl mv "/a b" /c/x' moves /a b; the server's 'zooctl help mv' explains it`
	if got := hint.With("/a b", "/c"); got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}

func TestOnlyCommandsOnAnEnsembleAreAddressed(t *testing.T) {
	for text, want := range map[string]string{
		"'zooctl health' or 'zooctl ls /'":      "'zooctl --context p health' or 'zooctl --context p ls /'",
		"zooctl rm /a":                          "zooctl --context p rm /a",
		"'zooctl cluster ls', 'zooctl help'":    "'zooctl cluster ls', 'zooctl help'",
		"'zooctl --servers h:1 undo' undoes it": "'zooctl --servers h:1 undo' undoes it",
	} {
		if got := WithTargetFlags(text, []string{"--context", "p"}); got != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	}
}

func TestACommandIsCutOutWithAllItsQuotes(t *testing.T) {
	const hint Hint = "`zooctl diff disk:{dir} {dir}`"
	for _, dir := range []string{"plain", "it's here", `it's "$so" `, `'$'`} {
		if before, command, after := CutCommand("the server's " + hint.With(dir) + " shows it's so"); command != hint.With(dir) {
			t.Errorf("%q, %q, %q", before, command, after)
		}
	}
}

// FuzzShReadsTheValuesOfACommand has sh as its oracle.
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
			if want := "--context|" + value + "|rm|disk:" + value + ":/x|" + value + "|"; err != nil || string(got) != want {
				t.Errorf("%s: sh reads %q, want %q: %v", line, got, want, err)
			}
		}
	})
}
