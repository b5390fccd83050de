package wrappers

import (
	"fmt"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/testutil/testproc"
)

// cleanupJob is a shell script that handles SIGTERM by logging "term" and running a slow cleanup. It logs "clean" if
// the cleanup finishes without interruption.
const cleanupJob = `trap 'echo term >> log; sleep 1.5 & wait $! && echo clean >> log; eval "$CHECK"; touch ended; exit' TERM
sleep 1; touch ready; while :; do sleep 0.1; done 2> /dev/null`

// stopUnit sends SIGTERM to all processes of the test case, as systemd does when it stops a unit. It signals zooctl
// last. Otherwise, on a slow machine, zooctl could conclude that its child was not signalled and forward a duplicate
// SIGTERM.
func (f *fixture) stopUnit() {
	all := testproc.WithEnvironment("FIXTURE=" + f.dir + "\x00")
	slices.SortStableFunc(all, func(a, b testproc.Process) int { return rank(a) - rank(b) })
	for _, p := range all {
		_ = syscall.Kill(p.PID, syscall.SIGTERM) // short-lived processes may have exited
	}
}

func rank(p testproc.Process) int {
	if strings.HasPrefix(p.CommandLine, "zooctl") {
		return 1
	}
	return 0
}

func TestChildCommandReceivesExactlyOneSigtermOnSystemdStyleShutdown(t *testing.T) {
	servers := ensemble(t)
	t.Parallel()
	for _, line := range []string{"HOLD ./job", "HOLD INNER ./job", "HOLD setsid ./job", "HOLD sh -c './job; exit'"} {
		t.Run(line, func(t *testing.T) {
			t.Parallel()
			result := func(withFlock bool) []string {
				f := newLockFixture(t, servers, withFlock)
				f.script("job", cleanupJob)
				f.start(line)
				f.await("ready")
				f.stopUnit()
				return f.sortedLog()
			}

			want := result(true)
			assert.Len(t, want, 2, "log with flock")
			assert.Equal(t, want, result(false), "log with flock (expected) and zooctl (actual)")
		})
	}
}

// zooctl runs a shell, which starts a script. The test kills the shell, and then sends SIGTERM to all remaining
// processes, as systemd would. zooctl must not send the script a second SIGTERM.
func TestOrphanedChildReceivesExactlyOneSigtermOnSystemdStyleShutdown(t *testing.T) {
	f := newLockFixture(t, ensemble(t), false)
	t.Parallel()
	f.script("job", cleanupJob)
	f.start(`HOLD sh -c 'echo $$ > wrapper; ./job; exit'`)
	f.await("ready")

	f.run(`kill $(< wrapper); while [ -e /proc/$(< wrapper) ]; do sleep 0.01; done`)
	f.stopUnit()
	assert.Equal(t, []string{"clean\n", "term\n"}, f.sortedLog(), "the job's log")
}

// The test simulates 'kill $(pidof zooctl)', which signals zooctl and its helper processes but not the user's command.
func TestSigtermToAllZooctlProcessesIsForwardedToTheChildCommand(t *testing.T) {
	f := newLockFixture(t, ensemble(t), false)
	t.Parallel()
	f.script("job", cleanupJob)
	f.writeHolder("HOLD ./job")
	f.start("./line")
	f.await("ready")

	pid, _ := f.holderPIDs()
	f.run(fmt.Sprintf("kill %d $(pgrep -P %[1]d)", pid))
	assert.Equal(t, []string{"clean\n", "term\n"}, f.sortedLog(), "the job's log")
}

// Each script must write the same log whether it takes its lock with "flock 9" or with "zooctl lock hold". In the
// scripts, $TAKE is the command that takes the lock, and $TRY is a command that logs whether the lock is free.
func TestLockHoldCommandBehavesLikeFlockOnAFileDescriptor(t *testing.T) {
	servers := ensemble(t)
	t.Parallel()
	for name, script := range map[string]string{
		"stays locked during cleanup after SIGTERM": `eval "$TAKE"; CHECK=$TRY; ` + cleanupJob,
		"closes inherited file descriptors":         `exec 3> >(timeout 20 cat; echo reader $? >> log); reader=$!; eval "$TAKE"; exec 3>&-; wait $reader; eval "$TRY"`,
		"releases the working directory":            `mkdir disk; cd disk; eval "$TAKE"; cd ..; readlink /proc/[0-9]*/cwd | grep -c "$FIXTURE/disk" >> log; eval "$TRY"`,
		"needs no writable /tmp":                    `export TMPDIR=/proc/none; eval "$TAKE"; eval "$TRY"`,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			result := func(withFlock bool, take, try string) []string {
				f := newLockFixture(t, servers, withFlock)
				f.env = append(f.env, "TAKE="+take, "TRY="+try+"; echo try $? >> log")
				f.script("job", script+"\ntouch ended")

				f.start("./job")
				if strings.Contains(script, "ready") {
					f.await("ready")
					f.stopUnit()
				}
				f.await("ended")
				return f.sortedLog()
			}

			want := result(true, `exec 9> $FIXTURE/lockfile; flock 9`, `flock -n -E 9 lockfile true`)
			got := result(false, `zooctl lock hold $P --pid $$ > /dev/null`, `zooctl lock run -n -E 9 $P -- true`)
			assert.Contains(t, want, "try 9\n", "log with flock")
			assert.Equal(t, want, got, "log with flock (expected) and zooctl (actual)")
		})
	}
}
