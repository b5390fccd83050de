//go:build linux || darwin

package coord_test

import (
	"testing"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/localcluster/clustertest"
)

// TestBackgroundCommandGoesOnInTheForeground: a command that was started in the background and waits for the terminal goes on
// when the shell puts it in the foreground.
func TestBackgroundCommandGoesOnInTheForeground(t *testing.T) {
	t.Parallel()
	w := cmdtest.Bash(t, clustertest.Start(t, 3))
	w.Send("$zooctl lock run /l -- sh -c 'read x; echo got $x' &\r")
	w.Expect("it wants the terminal")
	w.Send("fg\r")
	w.Expect("fg\r\n")
	w.Expect("echo got $x'\r\n") // the shell has left the terminal as commands want it
	w.Send("this\r")
	w.Expect("got this\r\n")
	w.Expect("ready> ")
	w.Send("exit\r")
	w.Ends()
}

// TestInterruptedScript: Ctrl-C that ends zooctl, or a command under a lock, also ends the script
// that runs it.
func TestInterruptedScript(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 3)
	cmdtest.AcquireLock(t, clustertest.Dial(t, servers), "/held")
	w := cmdtest.Bash(t, servers)
	for _, run := range []struct{ line, says string }{
		{`lock run /l -- sh -c "echo \$ZOOCTL_LOCK_PATH runs; exec sleep 1000"`, "/l runs\r\n"},
		{`lock run /held -- true`, "in line behind"},
	} {
		w.Send(`bash -c '$zooctl ` + run.line + `; exit 7'` + "\r")
		w.Expect(run.says)
		w.Send("\x03")
		w.Expect("ready> ")
		w.Send("echo status $?\r")
		w.Expect("status 130\r\n")
		w.Expect("ready> ")
	}
	w.Send("exit\r")
	w.Ends()
}
