//go:build linux || darwin

package coord_test

import (
	"testing"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/localcluster/clustertest"
)

// A command that "zooctl lock run" starts in the background cannot read from the terminal. The read must succeed after
// the user types "fg".
func TestBackgroundCommandCanReadTerminalAfterMovingToForeground(t *testing.T) {
	t.Parallel()
	w := cmdtest.Bash(t, clustertest.Start(t, 3))
	w.Send("$zooctl lock run /l -- sh -c 'read x; echo got $x' &\r")
	w.Expect("it wants the terminal")

	w.Send("fg\r")
	w.Expect("fg\r\n")
	w.Expect("echo got $x'\r\n") // bash echoes the job after it has restored the terminal mode
	w.Send("this\r")
	w.Expect("got this\r\n")
	w.Expect("ready> ")

	w.Send("exit\r")
	w.Ends()
}

// Pressing Ctrl-C during "zooctl lock run" must stop the calling script, whether zooctl is running a command or waiting
// for the lock.
func TestCtrlCStopsTheScriptThatCalledZooctl(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 3)
	cmdtest.AcquireLock(t, testzk.Dial(t, servers), "/held")
	w := cmdtest.Bash(t, servers)

	for _, run := range []struct{ line, output string }{
		{`lock run /l -- sh -c "echo \$ZOOCTL_LOCK_PATH runs; exec sleep 1000"`, "/l runs\r\n"},
		{`lock run /held -- true`, "in line behind"},
	} {
		w.Send(`bash -c '$zooctl ` + run.line + `; exit 7'` + "\r")
		w.Expect(run.output)
		w.Send("\x03")
		w.Expect("ready> ")
		w.Send("echo status $?\r")
		w.Expect("status 130\r\n")
		w.Expect("ready> ")
	}

	w.Send("exit\r")
	w.Ends()
}
