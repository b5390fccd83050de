//go:build unix

package shellquote

import (
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
)

// Each ASCII character is tested separately, because a second special character in the same word could force stronger
// quoting and hide a bug.
func TestShellParsesQuotedWordsBackToOriginalText(t *testing.T) {
	words := []string{"", "''", "grün", "$HOME", "a\\\nb"}
	for c := rune(1); c < 128; c++ {
		words = append(words, string(c), "a"+string(c)+"b", string(c)+"b", "a"+string(c))
	}

	for name, quote := range map[string]func(string) string{"Word": Word, "Quote": Quote, "InHint": InHint} {
		line := `printf '%s\0'`
		for _, w := range words {
			line += " " + quote(w)
		}

		for _, shell := range []string{"sh", "zsh"} {
			t.Run(name+"/"+shell, func(t *testing.T) {
				sh := exec.Command(testkind.Program(t, shell), "-c", line)
				sh.Dir = t.TempDir()
				got, err := sh.Output()
				require.NoError(t, err, "run printf with the quoted words")
				assert.Equal(t, slices.Concat(words, []string{""}), strings.Split(string(got), "\x00"), "words that the shell parsed")
			})
		}
	}
}

// The shell interprets quotes, dollar signs, backticks, backslashes and "!" inside double quotes. The test compares
// strings instead of running sh -c, because only an interactive shell expands "!".
func TestSuggestedCommandUsesSingleQuotesIfDoubleQuotesAreUnsafe(t *testing.T) {
	for _, c := range "\"$`\\!" {
		word := "a" + string(c) + "b"
		assert.Equal(t, "'"+word+"'", InHint(word), "InHint(%q)", word)
	}
}
