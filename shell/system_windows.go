package shell

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/zooctl/zooctl/internal/sys/userdir"
)

// withStatus returns the line as it is: cmd.exe has no $?.
func withStatus(_ int, line string) string { return line }

// editorCommand returns the cmd.exe command that opens file in the user's editor.
func editorCommand(file string) string {
	return cmp.Or(os.Getenv("VISUAL"), os.Getenv("EDITOR"), "notepad") + ` "` + file + `"`
}

// runSystemWithInput runs line with cmd.exe, using in as its stdin. The parser turns > and >> into a cat
// command, which Windows lacks, so this function writes the file itself in that case.
func (s *Shell) runSystemWithInput(ctx context.Context, line string, in io.Reader) int {
	name, redirects := strings.CutPrefix(line, systemPrefixByOperator[">"])
	if !redirects {
		return s.System(ctx, line, in)
	}

	mode := os.O_TRUNC
	if rest, appends := strings.CutPrefix(name, ">"); appends {
		name, mode = rest, os.O_APPEND
	}

	name = strings.TrimSpace(name)
	switch {
	case name == "/dev/null":
		name = os.DevNull
	case len(name) > 2 && strings.Contains(`"'`, name[:1]) && strings.IndexByte(name[1:], name[0]) == len(name)-2:
		name = name[1 : len(name)-1] // strip the quotes but keep backslashes, as cmd.exe does
	case strings.ContainsAny(name, " \t\"'<>|"):
		return s.fail(&SyntaxError{Column: 1, Reason: "> requires one file name; quote it if it contains spaces"})
	}

	f, err := os.OpenFile(userdir.Expand(os.Getenv, name), os.O_WRONLY|os.O_CREATE|mode, 0o600)
	if err == nil {
		_, err = io.Copy(f, in)
		err = errors.Join(err, f.Close())
	}
	if err != nil {
		return s.fail(err)
	}
	return 0
}

// runStages pipes c through stages into output. It returns the exit code of a failed stage, or 0. cmd.exe
// reports only the last exit code of a pipeline, so the stages run sequentially through temporary files.
func (s *Shell) runStages(ctx context.Context, c command, in io.Reader, stages []string, output *os.File) int {
	var last string
	for i, stage := range stages {
		file := fmt.Sprint(output.Name(), "-", i)
		c.systemCommand = stage + ` > "` + file + `"`
		if i > 0 {
			c = command{systemCommand: c.systemCommand + ` < "` + last + `"`}
		}
		if status := s.runDirectly(ctx, c, in); status != 0 {
			s.notice(fmt.Sprintf("a program in the pipe failed with status %d, so the zooctl command that reads its output did not run", status))
			return status
		}
		last = file
	}

	f, err := os.Open(last)
	if err == nil {
		_, err = io.Copy(output, f)
		err = errors.Join(err, f.Close())
	}
	if err != nil {
		return s.fail(err)
	}
	return 0
}

// hasCapableTerminal returns true, because every Windows console supports the editor without setting TERM.
func hasCapableTerminal() bool { return true }
