package wrappers

import (
	"strconv"
	"strings"
	"testing"

	"github.com/zooctl/zooctl/shell/ptytest"
)

// TestCtrlCEndsTheCallingScript: a loop starts no further step, as with flock, whoever has the terminal.
func TestCtrlCEndsTheCallingScript(t *testing.T) {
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
				s := newScene(t, servers)
				s.run(holder.setup)
				s.script("step", "echo $1 >> steps; exec sleep 1000")
				// The signal must not be ignored, even if the test was started so.
				s.terminal = ptytest.Start(t, s.bash("exec env --default-signal=INT bash -c 'for i in 1 2; do "+line+" "+form.before+" ./step $i "+form.after+"; done'"))
				s.until("the first step", func() bool { return s.read("steps") == "1\n" })
				s.until("the step to get the keys", func() bool { return s.keysReachTheJob(form.before) })
				s.terminal.Send("\x03")
				if holder.worker {
					s.terminal.Expect("another signal ends them")
					s.terminal.Send("\x03")
				}
				ended := make(chan int, 1)
				go func() { ended <- s.terminal.Ends() }()
				s.until("the end of the script", func() bool { return len(ended) > 0 || s.read("steps") != "1\n" })
				if s.read("steps") != "1\n" {
					s.terminal.Close()
					t.Errorf("the script has gone on: %q", s.read("steps"))
				}
				if status := <-ended; status != 130 {
					t.Errorf("status %d", status)
				}
			})
		}
	}
}

// keysReachTheJob reports whether the terminal's foreground group has a living process. It has none for a
// moment after the command has left its group.
func (s *scene) keysReachTheJob(wrapper string) bool {
	return wrapper == "" || s.bash(`pgrep -r S,R,D -g $(ps -o tpgid= -p `+strconv.Itoa(s.terminal.Cmd.Process.Pid)+`)`).Run() == nil
}

// TestCtrlZ: where nothing is held, the shell gets its prompt back, and fg continues the job with its terminal.
func TestCtrlZ(t *testing.T) {
	servers := ensemble(t)
	t.Parallel()
	for name, line := range map[string]string{
		"cluster run": "zooctl cluster run -- ./step", "in a pipe": "zooctl cluster run -- ./step | cat", "find": "zooctl find /zookeeper/quota -- ./step",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newScene(t, servers)
			s.script("step", `echo $$ > pid; echo begun; until [ -e finish ]; do sleep 0.1; done; read -r line < /dev/tty; echo "got $line"`)
			s.terminal = ptytest.Start(t, s.bash("PS1='ready> ' TERM=dumb exec bash --norc"))
			s.terminal.Expect("ready> ")
			s.terminal.Send(line + "\r")
			s.terminal.Expect("begun")
			s.terminal.Send("\x1a")
			s.terminal.Expect("Stopped")
			s.terminal.Expect("ready> ")
			s.until("the job to stop", func() bool {
				state, _ := s.bash("ps -o stat= -p $(cat pid)").Output()
				return strings.ContainsAny(string(state), "TD") // D: it waits for a child that has stopped before exec
			})
			s.touch("finish")
			s.terminal.Send("fg\r")
			s.terminal.Expect("./step")
			s.terminal.Send("a line\r")
			s.terminal.Expect("got a line")
		})
	}
}

// TestInteractiveShellsKeepTheirStatus: they leave the command's group, and give it the terminal back.
func TestInteractiveShellsKeepTheirStatus(t *testing.T) {
	servers := ensemble(t)
	t.Parallel()
	for _, shell := range []string{"dash", "bash --norc"} {
		s := newScene(t, servers)
		s.terminal = ptytest.Start(t, s.bash("PS1='ready> ' TERM=dumb zooctl lock run $P -- "+shell+"; exit $?"))
		s.terminal.Expect("ready> ")
		s.terminal.Send("exit 3\r")
		if status := s.terminal.Ends(); status != 3 {
			t.Errorf("%s: status %d", shell, status)
		}
	}
}

// TestCtrlZDoesNotBlockAHoldersPipeline: the holder goes on, so its reader must, too.
func TestCtrlZDoesNotBlockAHoldersPipeline(t *testing.T) {
	s := newScene(t, ensemble(t))
	t.Parallel()
	s.script("step", `echo begun; until [ -e finish ]; do sleep 0.1; done; echo ended`)
	s.terminal = ptytest.Start(t, s.bash("PS1='ready> ' TERM=dumb exec bash --norc"))
	s.terminal.Expect("ready> ")
	s.terminal.Send("zooctl lock run $P -- ./step | cat\r")
	s.terminal.Expect("begun")
	s.terminal.Send("\x1a")
	s.terminal.Expect("not stopped")
	s.touch("finish")
	s.terminal.Expect("ended")
}
