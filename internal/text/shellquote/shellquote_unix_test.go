//go:build unix

package shellquote

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
)

func TestShellReadsBackEveryWord(t *testing.T) {
	words := []string{"", "''", "grün", "$HOME", "a\\\nb"}
	for c := rune(1); c < 128; c++ {
		words = append(words, string(c), "a"+string(c)+"b", string(c)+"b")
	}
	line := `printf '%s\0'`
	for _, w := range words {
		line += " " + Word(w)
	}
	for _, shell := range []string{"sh", "zsh"} {
		t.Run(shell, func(t *testing.T) {
			sh := exec.Command(testkind.Program(t, shell), "-c", line)
			sh.Dir = t.TempDir()
			got, err := sh.Output()
			if want := strings.Join(words, "\x00") + "\x00"; err != nil || string(got) != want {
				t.Errorf("got %q (%v), want %q", got, err, want)
			}
		})
	}
}
