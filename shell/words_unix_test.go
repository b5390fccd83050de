//go:build unix

package shell

import (
	"os/exec"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
)

func TestBashExpandsNothingInACompletedWord(t *testing.T) {
	t.Parallel()

	script, want := `printf '%s\n'`, ""
	for _, raw := range []string{"", "'", `"`, "$'"} {
		for _, word := range []string{"`echo x`", "$(echo x)", "$PWD", `a\`, `'"`, "a;b", "a&b", "a|b", "a<b", "a>b", "a b", "/*", "{a,b}", "~", "#a"} {
			text, quote, ok := Complete(raw, word)
			require.True(t, ok, "complete %q to %q", raw, word)
			script += " " + text + quote
			want += word + "\n"
		}
	}

	bash := exec.Command(testkind.Program(t, "bash"), "-c", script)
	bash.Dir = t.TempDir()
	out, err := bash.CombinedOutput()
	require.NoError(t, err, "bash printed %s", out)
	assert.Equal(t, want, string(out), "words that bash reads from %s", script)
}
