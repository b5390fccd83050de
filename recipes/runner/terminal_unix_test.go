//go:build linux || darwin

package runner_test

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/testutil/ptytest"
)

// A command started by Run must be able to read from the terminal, even if its stdout is a pipe. After the command
// exits, the terminal settings must be restored and the calling program must be able to read from the terminal.
func TestCommandReadsFromTheTerminal(t *testing.T) {
	const script = `read a; stty -echo; echo "command: $a" >&2`
	for name, c := range map[string]struct{ script, pipe string }{
		"stdout is the terminal": {`trap "" TTIN; ` + script, ""}, // with SIGTTIN ignored, the read fails unless the command is already in the foreground
		"stdout is a pipe":       {script, " | cat"},
	} {
		t.Run(name, func(t *testing.T) {
			// Compare the terminal settings before and after the command from within a wrapper shell, because macOS revokes
			// the terminal when the session leader exits.
			cmd := runnerProcess(t, c.script)
			cmd.Path = "/bin/sh"
			cmd.Args = append([]string{"sh", "-c", `modes=$(stty -g); "$0" "$@"` + c.pipe + ` && test "$(stty -g)" = "$modes"`}, cmd.Args...)
			w := ptytest.Start(t, cmd)

			w.Send("one\n")
			w.Expect("command: one")
			w.Send("two\n")
			w.Expect(`afterwards: "two\n"`)
			assert.Zero(t, w.Ends(), "exit code (terminal output %q)", w.Seen())
		})
	}
}
