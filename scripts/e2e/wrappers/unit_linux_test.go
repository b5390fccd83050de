package wrappers

import (
	"fmt"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/zooctl/zooctl/internal/testutil/testproc"
)

// cleansUp logs each SIGTERM, and whether its clean-up is cut short. It is a second old when it is ready.
const cleansUp = `trap 'echo term >> log; sleep 1.5 & wait $! && echo clean >> log; eval "$CHECK"; touch ended; exit' TERM
sleep 1; touch ready; while :; do sleep 0.1; done 2> /dev/null`

// stopUnit sends SIGTERM to all processes of the scene, as systemd does to those of a unit. zooctl comes last, so
// that the load of the machine cannot put its signal far ahead of the job's.
func (s *scene) stopUnit() {
	all := testproc.WithEnvironment("SCENE=" + s.dir + "\x00")
	slices.SortStableFunc(all, func(a, b testproc.Process) int { return rank(a) - rank(b) })
	for _, p := range all {
		_ = syscall.Kill(p.PID, syscall.SIGTERM) // a sleep may have ended
	}
}

func rank(p testproc.Process) int {
	if strings.HasPrefix(p.CommandLine, "zooctl") {
		return 1
	}
	return 0
}

func TestStoppedUnitGivesTheJobOneSigtermAsWithFlock(t *testing.T) {
	servers := ensemble(t)
	t.Parallel()
	for _, line := range []string{"HOLD ./job", "HOLD INNER ./job", "HOLD setsid ./job", "HOLD sh -c './job; exit'"} {
		t.Run(line, func(t *testing.T) {
			t.Parallel()
			result := func(withFlock bool) []string {
				s := stage(t, servers, withFlock)
				s.script("job", cleansUp)
				s.start(line)
				s.await("ready")
				s.stopUnit()
				return s.sortedLog()
			}
			if want, got := result(true), result(false); !slices.Equal(got, want) || len(want) != 2 {
				t.Errorf("zooctl: %q\nflock:  %q", got, want)
			}
		})
	}
}

// TestStoppedUnitGivesOneSigtermToWhatOutlivesTheCommand: a wrapper may die before the sender has reached the others.
func TestStoppedUnitGivesOneSigtermToWhatOutlivesTheCommand(t *testing.T) {
	s := stage(t, ensemble(t), false)
	t.Parallel()
	s.script("job", cleansUp)
	s.start(`HOLD sh -c 'echo $$ > wrapper; ./job; exit'`)
	s.await("ready")
	s.run(`kill $(< wrapper); while [ -e /proc/$(< wrapper) ]; do sleep 0.01; done`)
	s.stopUnit()
	if log := s.sortedLog(); !slices.Equal(log, []string{"clean\n", "term\n"}) {
		t.Errorf("the log has %q", log)
	}
}

// TestSigtermToAllOfZooctlReachesTheJob: 'kill $(pidof zooctl)' signals the watchdog too, but not the job.
func TestSigtermToAllOfZooctlReachesTheJob(t *testing.T) {
	s := stage(t, ensemble(t), false)
	t.Parallel()
	s.script("job", cleansUp)
	s.holder("HOLD ./job")
	s.start("./line")
	s.await("ready")
	pid, _ := s.holderPIDs()
	s.run(fmt.Sprintf("kill %d $(pgrep -P %[1]d)", pid))
	if log := s.sortedLog(); !slices.Equal(log, []string{"clean\n", "term\n"}) {
		t.Errorf("the log has %q", log)
	}
}

// TestLockHoldIsLikeFlock9 runs each script with both ways to take a lock in $TAKE. $TRY logs whether it is free.
func TestLockHoldIsLikeFlock9(t *testing.T) {
	servers := ensemble(t)
	t.Parallel()
	for name, script := range map[string]string{
		"it lasts through the clean-up of a stopped unit": `eval "$TAKE"; CHECK=$TRY; ` + cleansUp,
		"it keeps no descriptor":                          `exec 3> >(timeout 20 cat; echo reader $? >> log); reader=$!; eval "$TAKE"; exec 3>&-; wait $reader; eval "$TRY"`,
		"it keeps no working folder":                      `mkdir disk; cd disk; eval "$TAKE"; cd ..; readlink /proc/[0-9]*/cwd | grep -c "$SCENE/disk" >> log; eval "$TRY"`,
		"it needs no writable /tmp":                       `export TMPDIR=/proc/none; eval "$TAKE"; eval "$TRY"`,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			result := func(withFlock bool, take, try string) []string {
				s := stage(t, servers, withFlock)
				s.env = append(s.env, "TAKE="+take, "TRY="+try+"; echo try $? >> log")
				s.script("job", script+"\ntouch ended")
				s.start("./job")
				if strings.Contains(script, "ready") {
					s.await("ready")
					s.stopUnit()
				}
				s.await("ended")
				return s.sortedLog()
			}
			want := result(true, `exec 9> $SCENE/lockfile; flock 9`, `flock -n -E 9 lockfile true`)
			got := result(false, `zooctl lock hold $P --pid $$ > /dev/null`, `zooctl lock run -n -E 9 $P -- true`)
			if !slices.Equal(got, want) || !slices.Contains(want, "try 9\n") {
				t.Errorf("zooctl: %q\nflock:  %q", got, want)
			}
		})
	}
}
