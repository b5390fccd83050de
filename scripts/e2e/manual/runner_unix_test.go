//go:build unix

package manual

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/scripts/internal/transcript"
)

func console(lines ...string) string { return "```console\n" + strings.Join(lines, "\n") + "\n```\n" }

func TestDocumentationCheckerFindsAndCorrectsWrongExampleOutput(t *testing.T) {
	testkind.SkipIfShort(t)
	t.Parallel()
	page := func(value string) string {
		return console("$ zooctl create /color blue", "/color", "$ zooctl get /color", value)
	}
	differences, err := transcript.NewSandbox(t).Play(page("red"))
	require.NoError(t, err)
	require.Len(t, differences, 1, "differences")
	assert.Equal(t, 5, differences[0].Line, "line of the difference")
	assert.Equal(t, page("blue"), transcript.Correct(page("red"), differences), "corrected page")
}

func TestDocumentationCheckerAcceptsCorrectExamplesAndRejectsWrongOnes(t *testing.T) {
	testkind.Slow(t)
	testkind.SkipIfShort(t)
	t.Parallel()
	sandbox := transcript.NewSandbox(t)

	for _, c := range []struct {
		name, page string
		valid      bool
	}{
		{"another time, id and address", console("$ echo 10:00:01 0x1f 25ms db1:80", "23:59:59 0xabc 3s web1:811"), true},
		{"an ellipsis", console("$ echo a b c; seq 4", "a … c", "…", "4"), true},
		{"a shown status", console("$ false", "$ echo $?", "1"), true},
		{"a varying word", "<!-- varies: leader|follower -->\n" + console("$ echo leader", "follower"), true},
		{"a reason not to run", "<!-- not run: needs a KDC -->\n" + console("$ false"), true},
		{"an interrupted command", console("$ sh -c 'echo started; exec sleep 600'", "started", "^C"), true},
		{"a shell that stays open", console("$ zooctl shell", "dev /> pwd", "/") + console("dev /> exit"), true},
		{"another number", console("$ echo 3 items", "4 items"), false},
		{"a word in the place of a time", console("$ echo never", "23:59:59"), false},
		{"a missing line", console("$ seq 2", "1"), false},
		{"an extra line", console("$ seq 1", "1", "2"), false},
		{"a hidden message", console("$ echo warning >&2"), false},
		{"a hidden failure", console("$ false"), false},
		{"a wrong status", console("$ false", "$ echo $?", "75"), false},
		{"a failed setup", "<!-- setup: false -->\n" + console("$ true"), false},
		{"no reason not to run", "<!-- not run: -->\n" + console("$ true"), false},
		{"a transcript without a fence", "    $ false\n", false},
		{"a transcript in a quotation", "> ```console\n> $ false\n> ```\n", false},
		{"a transcript that is marked as a file", "<!-- file: x -->\n" + console("$ false"), false},
		{"an indented command", "```sh\n  $ false\n```\n", false},
		{"a command that has ended", "<!-- keeps running -->\n" + console("$ false", "waiting"), false},
	} {
		differences, err := sandbox.Play(c.page)
		assert.Equal(t, c.valid, err == nil && len(differences) == 0, "whether a page with %s passes; differences: %v; error: %v", c.name, differences, err)
	}
}
