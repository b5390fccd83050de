//go:build linux || darwin

package repl_test

import (
	"testing"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/localcluster/clustertest"
)

// The shell cannot suspend the programs that it starts. Its message may blame a lock only if there is one.
func TestShellExplainsWhyCtrlZDoesNotSuspendAProgram(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 1)

	// A program that has read from the terminal owns it, and therefore receives Ctrl-Z instead of zooctl.
	const pager = `sh -c 'echo started$((1+1)); read key </dev/tty; echo "got $key"; read key </dev/tty; echo "got $key"'`

	for name, c := range map[string]struct{ line, want string }{
		"in a pipeline": {"ls / | " + pager, "this command runs without job control"},
		"under a lock":  {"lock run /l -- " + pager, "a stopped command would delay all waiters"},
	} {
		t.Run(name, func(t *testing.T) {
			w := cmdtest.Bash(t, servers)
			w.Send("TERM=xterm $zooctl shell\r")
			w.Expect("/> ")

			w.Send(c.line + "\r")
			w.Expect("started2")
			w.Send("first\r")
			w.Expect("got first")

			w.Send("\x1a")
			w.Expect(c.want)

			w.Send("second\r")
			w.Expect("got second")
			w.Expect("/> ")
			w.Send("exit\r")
			w.Expect("ready> ")
		})
	}
}
