package wrappers

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testproc"
	"github.com/zooctl/zooctl/shell/ptytest"
)

// steps are the jobs of the dialogues. They write what happens to them into the file "log".
var steps = map[string]string{
	// It cleans up after Ctrl-C or Ctrl-\, and fails.
	"careful": dashScript + `trap 'echo cleans up >> log; exit 1' INT QUIT; echo step $1 >> log
		[ -e ready ] && exit; touch ready; while :; do sleep 0.1; done`,
	"ask":   `touch asked; read -r answer < /dev/tty; echo "got $answer" >> log; echo output`,
	"pages": `./ask; seq 500; touch printed; until [ -e quit ]; do sleep 0.1; done; echo ends >> log`,
	"slow":  `touch ready; until [ -e finish ]; do sleep 0.1; done; echo ends >> log; exit 7`,
}

// turn is what the user types when a file exists. A line for the shell ends with \r.
type turn struct{ after, keys string }

var (
	ctrlC  = []turn{{"ready", "\x03"}}
	answer = []turn{{"asked", "yes\n"}}
	paging = []turn{{"asked", "yes\n"}, {"printed", "q"}}

	answerAfterFg = []turn{{"asked", ". ./before-fg; touch back; fg\r"}, {"back", "yes\n"}}
)

// dialogues are typed into an interactive bash. HOLD and INNER take a lock each.
var dialogues = []struct {
	line  string
	turns []turn
}{
	{`for h in a b c; do HOLD ./careful $h; done`, ctrlC},
	{`bash -c 'for h in a b c; do HOLD ./careful $h; done'`, ctrlC},
	{`bash -c 'for h in a b c; do HOLD ./careful $h | tee output; done'`, ctrlC},
	{`bash -c 'for h in a b c; do HOLD INNER ./careful $h; done'`, ctrlC},
	{`bash -c 'for h in a b c; do HOLD INNER ./careful $h > output; done'`, ctrlC},
	{`HOLD bash -c 'for h in a b c; do INNER ./careful $h; done'`, ctrlC},
	{`bash -c 'trap "echo the caller cleans up >> log; exit 2" INT; HOLD ./careful a; echo goes on >> log'`, ctrlC},
	{`sh -c 'ulimit -c 0; for h in a b c; do HOLD ./careful $h; done'`, []turn{{"ready", "\x1c"}}},
	{`bash -c 'for h in a b c; do HOLD sh -c "./ask; exec ./careful $h" | tee output; done'`, append(answer, ctrlC...)},
	{`bash -c 'for h in a b; do HOLD bash -c "trap \"exit 1\" INT; INNER ./careful $h; :"; done'`, ctrlC},
	{`bash -c 'for h in a b; do HOLD sh -c "trap \"exit 124\" INT; ./careful $h; :"; done'`, ctrlC},
	{`bash -c 'for h in a b; do HOLD script -qec "./careful $h" /dev/null; done'`, ctrlC},
	{`bash -c 'HOLD timeout -s INT 0.5 sleep 600; echo after $? >> log'`, nil},
	{`bash -c 'HOLD timeout --preserve-status -s INT 0.5 sleep 600; echo after $? >> log'`, nil},
	{`bash -c 'HOLD INNER timeout -s INT 0.5 sleep 600; echo after $? >> log'`, nil},
	{`bash -c 'HOLD sh -c "kill -INT \$\$"; echo after $? >> log'`, nil},

	{`HOLD ./ask | tee output`, answer},
	{`HOLD INNER ./ask | tee output`, answer},
	{`HOLD runuser -u root -- ./ask | tee output`, answer},
	{`HOLD sh -c 'runuser -u root -- ./ask; exit 3' > output`, answer},
	{`echo $(HOLD INNER ./ask) >> log`, answer},
	{`HOLD ./pages | { less; touch quit; }`, paging},
	{`HOLD INNER ./pages | { less; touch quit; }`, paging},
	{`HOLD sh -c 'INNER ./pages | { less; touch quit; }'`, paging},

	{`HOLD ./ask &`, answerAfterFg},
	// The job waits for the reader to start, because a process that bash has just forked still ignores SIGTTIN.
	{`HOLD INNER sh -c 'until [ -e piped ]; do sleep 0.1; done; exec ./ask' | { : > piped; exec tee output; } &`, answerAfterFg},
	{`HOLD ./slow &`, []turn{{"ready", "touch finish; wait $!\r"}}},
	{`nohup HOLD ./slow &`, []turn{{"ready", "kill -HUP %1; touch finish; wait $!\r"}}},
}

// holders returns the scripts HOLD and INNER.
func holders(withFlock bool) (outer, inner string) {
	if withFlock {
		return `exec flock lockfile "$@"`, `exec flock inner "$@"`
	}
	return `exec zooctl lock run $P -- "$@"`, `exec zooctl lock run $P-inner -- "$@"`
}

// stage returns a scene with the steps, and with HOLD and INNER.
func stage(t *testing.T, servers string, withFlock bool) *scene {
	s := newScene(t, servers)
	outer, inner := holders(withFlock)
	s.script("HOLD", outer)
	s.script("INNER", inner)
	// bash's fg sends SIGCONT only if it has seen the whole job stop, so an earlier fg would leave flock stopped
	// with the lock held. zooctl resumes its job itself, and must do so whenever fg arrives.
	beforeFg := ""
	if withFlock {
		beforeFg = `until [ -n "$(jobs -s)" ]; do sleep 0.1; done`
	}
	s.script("before-fg", beforeFg)
	for name, text := range steps {
		s.script(name, text)
	}
	return s
}

// prompt starts an interactive bash, which writes the status of each line into the file "statuses".
func (s *scene) prompt() {
	s.terminal = ptytest.Start(s.t, s.bash(`PROMPT_COMMAND='echo $? >> statuses' TERM=xterm exec env --default-signal bash --norc`))
	s.awaitPrompts(1)
}

func (s *scene) awaitPrompts(n int) {
	s.t.Helper()
	s.until("the prompt", func() bool { return strings.Count(s.read("statuses"), "\n") >= n })
}

// converse types a line and its turns, and returns the statuses that the shell has seen.
func (s *scene) converse(line string, turns []turn) (statuses []string) {
	s.prompt()
	s.terminal.Send(line + "\r")
	prompts := 2
	for _, turn := range turns {
		s.await(turn.after)
		if strings.HasSuffix(turn.keys, "\r") {
			s.awaitPrompts(prompts)
			prompts++
		}
		s.terminal.Send(turn.keys)
	}
	s.awaitPrompts(prompts)
	return strings.Fields(s.read("statuses"))
}

// sortedLog returns the log when the job has ended. flock dies of a signal before its job, so the order may differ.
func (s *scene) sortedLog() []string {
	s.run("HOLD true")
	return slices.Sorted(strings.Lines(s.read("log")))
}

// TestUserSeesTheSameAsWithFlock compares the statuses at the prompt, and what the job and its callers have done.
func TestUserSeesTheSameAsWithFlock(t *testing.T) {
	servers := ensemble(t)
	testkind.Program(t, "less")
	t.Parallel()
	for _, d := range dialogues {
		t.Run(d.line, func(t *testing.T) {
			t.Parallel()
			result := func(withFlock bool) []string {
				s := stage(t, servers, withFlock)
				t.Logf("with flock: %v", withFlock)
				statuses := s.converse(d.line, d.turns)
				if strings.Contains(s.output(), "Stopped") && !strings.HasSuffix(d.line, "&") {
					t.Fatalf("the shell has found the line stopped; with flock: %v", withFlock)
				}
				return append(statuses, s.sortedLog()...)
			}
			if want, got := result(true), result(false); !slices.Equal(got, want) {
				t.Errorf("zooctl: %q\nflock:  %q", got, want)
			}
		})
	}
}

// TestJobThatGoesOnAfterCtrlCIsNotInterrupted: psql cancels a query, however often. flock would die of the key.
func TestJobThatGoesOnAfterCtrlCIsNotInterrupted(t *testing.T) {
	s := stage(t, ensemble(t), false)
	t.Parallel()
	s.script("psql", dashScript+`trap 'echo >> cancelled' INT; touch ready; until [ -s cancelled ]; do sleep 0.1; done
		sleep 1.2; touch again; until [ $(wc -l < cancelled) = 2 ]; do sleep 0.1; done; echo quits >> log`)
	line := `bash -c 'for h in a b; do zooctl lock run $P --once -- ./psql; echo status $? >> log; done'`
	s.converse(line, []turn{{"ready", "\x03"}, {"again", "\x03"}})
	if log := s.read("log"); log != "quits\nstatus 0\nstatus 0\n" {
		t.Errorf("the log has %q", log)
	}
}

// TestKillIsNoKey: a script that sends SIGINT gets the status of the command, at a terminal too.
func TestKillIsNoKey(t *testing.T) {
	s := stage(t, ensemble(t), false)
	t.Parallel()
	s.converse(`bash -c 'HOLD ./careful a > output & until [ -e ready ]; do sleep 0.1; done; kill -INT $!; wait $!; echo status $? >> log'`, nil)
	if log := s.read("log"); log != "step a\ncleans up\nstatus 1\n" {
		t.Errorf("the log has %q", log)
	}
}

func TestJobsOwnSigintSparesTheCaller(t *testing.T) {
	servers := ensemble(t)
	t.Parallel()
	for _, c := range []struct {
		line, log string
		turns     []turn
	}{
		{`HOLD sh -c 'trap "exit 1" INT; kill -INT 0'`, "after 1\n", nil},
		{`HOLD sh -c 'trap "exit 1" QUIT; kill -QUIT 0'`, "after 1\n", nil},
		{`HOLD sh -c 'kill -INT 0'`, "after 130\n", nil},
		{`zooctl lock run $P --no-guard -- timeout -s INT 0.5 sleep 600`, "after 124\n", nil},
		{`HOLD sh -c 'trap : INT; kill -INT 0; sleep 1; exec ./careful a'`, "step a\ncleans up\n", ctrlC},
	} {
		t.Run(c.line, func(t *testing.T) {
			t.Parallel()
			s := stage(t, servers, false)
			s.script("caller", c.line+"; echo after $? >> log")
			s.converse("./caller", c.turns)
			if log := s.read("log"); log != c.log {
				t.Errorf("the log has %q, want %q", log, c.log)
			}
		})
	}
}

// With use_pty, sudo reads Ctrl-C as a byte and later kills itself with the signal that killed its command.
// The script "relay" does the same, whatever the machine's sudoers file says.
func TestCtrlCInTheJobsOwnTerminalStopsTheCaller(t *testing.T) {
	servers := ensemble(t)
	t.Parallel()
	for _, line := range []string{"HOLD sudo ./step", "HOLD ./relay", "HOLD INNER ./relay"} {
		t.Run(line, func(t *testing.T) {
			t.Parallel()
			s := stage(t, servers, false)
			// The first sleep lets zooctl poll the terminal's modes, which a test cannot observe.
			s.script("step", dashScript+`sleep 2; touch ready; while :; do sleep 0.1; done`)
			s.script("relay", "script -qec ./step /dev/null; kill -INT $$")
			s.script("caller", line+"; echo after $? >> log")
			s.converse("./caller", ctrlC)
			if log := s.read("log"); log != "" {
				t.Errorf("the caller continued: %q", log)
			}
		})
	}
}

func TestCallerHasItsTerminalAfterZooctlIsKilled(t *testing.T) {
	s := stage(t, ensemble(t), false)
	t.Parallel()
	s.script("caller", `modes=$(stty -g); HOLD sh -c 'stty -echo; exec ./slow' < /dev/tty &
		until [ -e ready ]; do sleep 0.1; done; kill -9 $!
		setsid -w HOLD true; ./ask; [ "$(stty -g)" = "$modes" ] && echo same modes >> log`)
	s.converse("./caller", answer)
	if log := s.read("log"); log != "got yes\nsame modes\n" {
		t.Errorf("the log has %q", log)
	}
}

// TestJobOfAWorkerSharesTheTerminal: it may ask, whatever wraps it; then the pager and Ctrl-C still work.
func TestJobOfAWorkerSharesTheTerminal(t *testing.T) {
	servers := ensemble(t)
	t.Parallel()
	for _, c := range []struct {
		job, log string
		turns    []turn
	}{
		{"runuser -u root -- ./ask", "got yes\n", answer},
		{"INNER ./ask", "got yes\n", answer},
		{"./pages | { less; touch quit; }", "got yes\nends\n", paging},
		{"sh -c './ask; exec ./careful a'", "got yes\nstep a\ncleans up\n", append(answer, ctrlC...)},
	} {
		t.Run(c.job, func(t *testing.T) {
			t.Parallel()
			s := stage(t, servers, false)
			s.run("zooctl queue push $P item")
			s.converse("zooctl queue work $P --until-empty --pause 1h -- "+c.job, c.turns)
			if log := s.read("log"); log != c.log {
				t.Errorf("the log has %q", log)
			}
		})
	}
}

// TestSentinelThatIsStoppedAtItsStartHoldsNothingUp: the watchdog must not wait for a sentinel that the
// terminal has stopped. These jobs signal their group all the time, as a read of the terminal does once.
func TestSentinelThatIsStoppedAtItsStartHoldsNothingUp(t *testing.T) {
	servers := ensemble(t)
	t.Parallel()
	for _, flag := range []string{"--no-guard=false", "--no-guard"} {
		t.Run(flag, func(t *testing.T) {
			t.Parallel()
			s := stage(t, servers, false)
			s.script("insist", `trap '' TTIN; end=$((${EPOCHREALTIME/[.,]} + 200000))
				while ((${EPOCHREALTIME/[.,]} < end)); do kill -TTIN 0; done; echo ends >> log`)
			s.run("seq 20 | zooctl queue push $P --lines")
			s.converse("zooctl queue work $P --until-empty --pause 1h "+flag+" -- ./insist", nil)
			if log := s.read("log"); log != strings.Repeat("ends\n", 20) {
				t.Errorf("the log has %q", log)
			}
		})
	}
}

// TestJobThatWasStoppedWithItsKeeperStaysStopped: a worker continues its watchdog, which must enforce the lease. A keeper
// is a fork without exec, like a sentinel, but its stop is no request for the terminal.
func TestJobThatWasStoppedWithItsKeeperStaysStopped(t *testing.T) {
	s := stage(t, ensemble(t), false)
	t.Parallel()
	s.script("idle", `trap '' TTIN; echo $$ > pid.new; mv pid.new pid; exec sleep 600`)
	s.run("zooctl queue push $P item")
	s.prompt()
	s.terminal.Send("zooctl queue work $P -- ./idle\r")
	s.await("pid")
	job, err := strconv.Atoi(strings.TrimSpace(s.read("pid")))
	s.must(err)
	keeper := testproc.Parent(t, job)
	watchdog := testproc.Parent(t, keeper)
	stop := func(pid int) {
		s.until("the stop", func() bool { return syscall.Kill(pid, syscall.SIGSTOP) == nil && testproc.IsStopped(pid) })
	}
	awaitContinued := func(pid int) { s.until("SIGCONT", func() bool { return !testproc.IsStopped(pid) }) }

	group, err := syscall.Getpgid(job)
	s.must(err)
	s.until("the sentinel", func() bool { return s.bash(fmt.Sprintf("pgrep -P %d -g %d", watchdog, group)).Run() == nil })
	stop(watchdog)
	awaitContinued(watchdog)
	time.Sleep(time.Second) // so long after the start of a sentinel, a stop counts as one by the terminal
	stop(job)
	for range 6 { // the worker's look at the keeper races with the watchdog that it has just continued
		stop(watchdog)
		s.must(syscall.Kill(keeper, syscall.SIGSTOP))
		awaitContinued(watchdog)
		awaitContinued(keeper)
		if !testproc.IsStopped(job) {
			t.Fatal("zooctl has continued the job")
		}
	}
}
