package wrappers

import (
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/testutil/ptytest"
)

// Ctrl-C must abort a shell loop that calls zooctl, whichever process group is in the foreground. The test runs the
// same loop with flock(1) for comparison.
func TestCtrlCAbortsShellLoopThatCallsZooctl(t *testing.T) {
	servers := ensemble(t)
	t.Parallel()

	holders := append([]command{{name: "flock"}}, commands...)
	forms := []struct{ name, before, after string }{
		{"terminal", "", ""}, {"file", "", "> file"}, {"pipe", "", "| cat"}, {"timeout", "timeout 1h", ""}, {"setsid", "setsid", ""},
	}

	for _, holder := range holders {
		for _, form := range forms {
			line := "zooctl " + holder.args + " --"
			if holder.name == "flock" {
				line = "flock lockfile"
			}

			t.Run(holder.name+","+form.name, func(t *testing.T) {
				t.Parallel()
				f := newFixture(t, servers)
				f.run(holder.setup)
				f.script("step", "echo $1 >> steps; exec sleep 1000")

				// Reset SIGINT, in case the test was started with the signal ignored.
				f.terminal = ptytest.Start(t, f.bash("exec env --default-signal=INT bash -c 'for i in 1 2; do "+line+" "+form.before+" ./step $i "+form.after+"; done'"))
				f.until("the first step", func() bool { return f.read("steps") == "1\n" })
				f.until("the step to be in the foreground", func() bool { return f.keysReachTheJob(form.before) })

				f.terminal.Send("\x03")
				if holder.worker {
					f.terminal.Expect("another signal ends them")
					f.terminal.Send("\x03")
				}

				ended := make(chan int, 1)
				go func() { ended <- f.terminal.Ends() }()
				f.until("the script to exit", func() bool { return len(ended) > 0 || f.read("steps") != "1\n" })
				if f.read("steps") != "1\n" {
					f.terminal.Close()
					t.Errorf("steps after Ctrl-C = %q, want only step 1", f.read("steps"))
				}
				assert.Equal(t, 130, <-ended, "exit code of the script")
			})
		}
	}
}

// keysReachTheJob reports whether the terminal's foreground process group has a process to receive Ctrl-C. The
// foreground group is briefly empty after a wrapper such as setsid moves the command to a new process group.
func (f *fixture) keysReachTheJob(wrapper string) bool {
	return wrapper == "" || f.bash(`pgrep -r S,R,D -g $(ps -o tpgid= -p `+strconv.Itoa(f.terminal.Cmd.Process.Pid)+`)`).Run() == nil
}

// TestCtrlZSuspendsCommandsThatHoldNoLock checks that Ctrl-Z returns to the shell prompt, and that the job can read
// from the terminal after fg.
func TestCtrlZSuspendsCommandsThatHoldNoLock(t *testing.T) {
	servers := ensemble(t)
	t.Parallel()
	for name, line := range map[string]string{
		"cluster run": "zooctl cluster run -- ./step", "in a pipe": "zooctl cluster run -- ./step | cat", "find": "zooctl find /zookeeper/quota -- ./step",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := newFixture(t, servers)
			f.script("step", `echo $$ > pid; echo begun; until [ -e finish ]; do sleep 0.1; done; read -r line < /dev/tty; echo "got $line"`)
			f.terminal = ptytest.Start(t, f.bash("PS1='ready> ' TERM=dumb exec bash --norc"))
			f.terminal.Expect("ready> ")

			f.terminal.Send(line + "\r")
			f.terminal.Expect("begun")

			f.terminal.Send("\x1a")
			f.terminal.Expect("Stopped")
			f.terminal.Expect("ready> ")
			f.until("the job to stop", func() bool {
				state, _ := f.bash("ps -o stat= -p $(cat pid)").Output()
				return strings.ContainsAny(string(state), "TD") // the state is D if the job is waiting for a child that was suspended before exec
			})

			f.touch("finish")
			f.terminal.Send("fg\r")
			f.terminal.Expect("./step")
			f.terminal.Send("a line\r")
			f.terminal.Expect("got a line")
		})
	}
}

// "zooctl lock run" must exit with the exit code of an interactive shell that it runs. Such a shell is a special case,
// because it creates its own process group and takes control of the terminal.
func TestLockRunCommandReturnsExitCodeOfInteractiveShell(t *testing.T) {
	servers := ensemble(t)
	t.Parallel()
	for _, shell := range []string{"dash", "bash --norc"} {
		f := newFixture(t, servers)
		f.terminal = ptytest.Start(t, f.bash("PS1='ready> ' TERM=dumb zooctl lock run $P -- "+shell+"; exit $?"))
		f.terminal.Expect("ready> ")
		f.terminal.Send("exit 3\r")
		assert.Equal(t, 3, f.terminal.Ends(), "exit code with %s", shell)
	}
}

// zooctl refuses to be suspended while it holds a lock. After Ctrl-Z in "zooctl lock run … | cat", the cat process must
// therefore keep running too.
func TestCtrlZDoesNotSuspendAPipelineThatHoldsALock(t *testing.T) {
	f := newFixture(t, ensemble(t))
	t.Parallel()
	f.script("step", `echo begun; until [ -e finish ]; do sleep 0.1; done; echo ended`)
	f.terminal = ptytest.Start(t, f.bash("PS1='ready> ' TERM=dumb exec bash --norc"))
	f.terminal.Expect("ready> ")

	f.terminal.Send("zooctl lock run $P -- ./step | cat\r")
	f.terminal.Expect("begun")

	f.terminal.Send("\x1a")
	f.terminal.Expect("not stopped")

	f.touch("finish")
	f.terminal.Expect("ended")
}
