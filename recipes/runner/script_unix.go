//go:build unix

package runner

import (
	"bufio"
	"errors"
	"io"
	"os"
	"strings"

	"github.com/zooctl/zooctl/internal/text/errtext"
)

// scriptShell is the interpreter for scripts without a #! line. flock, env and cron use the same fallback.
const scriptShell = "/bin/sh"

// firstLine returns a file's first line, truncated to the 256 bytes in which Linux looks for a #!
// interpreter.
func firstLine(path string) (line string, readable bool) {
	f, err := os.Open(path)
	if err != nil {
		return "", false
	}
	defer f.Close()
	const maxLine = 256
	line, _ = bufio.NewReader(io.LimitReader(f, maxLine)).ReadString('\n') // a truncated line is enough
	return line, true
}

// isPlainScript reports whether a file that failed with ENOEXEC looks like a shell script, rather than a
// binary for another platform.
func isPlainScript(path string) bool {
	line, readable := firstLine(path)
	return readable && !strings.ContainsRune(line, 0)
}

// explainMissingInterpreter improves the "not found" error for a script that exists but whose #! interpreter does not.
func explainMissingInterpreter(path string, err error) error {
	if !errors.Is(err, ErrNotFound) {
		return err
	}

	line, _ := firstLine(path)
	line, isScript := strings.CutPrefix(line, "#!")
	words := strings.Fields(line)
	switch {
	case !isScript || len(words) == 0:
		return err
	case len(words) == 1 && strings.HasSuffix(line, "\r\n"):
		return errtext.New(ErrNotFound, "%s: its #! line ends with CRLF; save it with LF", path)
	}

	if _, failed := os.Stat(words[0]); failed == nil {
		return err
	}
	return errtext.New(ErrNotFound, "%s: its interpreter %q is missing", path, words[0])
}
