//go:build !windows

package shell

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/zooctl/zooctl/internal/text/shellquote"
)

// withStatus prefixes an sh command line so that $? starts out as status.
func withStatus(status int, line string) string { return fmt.Sprintf("(exit %d)\n%s", status, line) }

// editorCommand returns the sh command that opens file in the user's editor.
func editorCommand(file string) string { return "${VISUAL:-${EDITOR:-vi}} " + shellquote.Word(file) }

// runSystemWithInput runs line with the system shell, using in as its stdin.
func (s *Shell) runSystemWithInput(ctx context.Context, line string, in io.Reader) int {
	return s.System(ctx, line, in)
}

// runStages pipes c through stages into output. It returns the exit code of a failed stage, or 0.
func (s *Shell) runStages(ctx context.Context, c command, in io.Reader, stages []string, output *os.File) int {
	// Failed stages record their exit codes in this file, because not every sh has pipefail.
	failures := filepath.Join(filepath.Dir(output.Name()), "failures")
	for i, stage := range stages {
		stages[i] = fmt.Sprintf("{ ( %s\n) || echo $? >> %s; }", stage, singleQuoted(failures))
	}
	c.systemCommand = strings.Join(stages, " | ") + " > " + singleQuoted(output.Name())

	if status := s.runDirectly(ctx, c, in); status != 0 {
		return status
	}

	text, _ := os.ReadFile(failures) // it is missing if no stage has failed
	for word := range strings.FieldsSeq(string(text)) {
		if status, err := strconv.Atoi(word); err == nil && status != exitBrokenPipe {
			s.notice(fmt.Sprintf("a program in the pipe failed with status %d, so the zooctl command that reads its output did not run", status))
			return status
		}
	}
	return 0
}

// hasCapableTerminal reports whether TERM is set and there is a controlling terminal, without which go-prompt
// panics.
func hasCapableTerminal() bool {
	tty, err := os.Open("/dev/tty")
	if err == nil {
		_ = tty.Close() // opened only to check that it exists
	}
	return err == nil && os.Getenv("TERM") != ""
}
