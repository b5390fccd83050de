package wrappers

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/testutil/hinttest"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
)

// These shell snippets keep jobs blocked on a file lock until the queue worker reports that it has reached the process
// limit. Otherwise, on a busy machine, jobs could exit as fast as they start and the limit would never be reached.
const (
	blockJobs          = `exec 9> gate; chmod a+r gate; flock 9`
	blockedJob         = `flock --no-fork --shared gate sleep`
	unblockJobsAtLimit = `until grep -qs 'process limit is reached' stderr; do kill -0 $!; sleep 0.1; done; flock -u 9`
)

// The test runs "zooctl queue work" under RLIMIT_NPROC, which counts both processes and threads. With a limit of 64,
// the worker must be able to run 20 jobs at once. With the lower limits, it must print a warning and finish all items.
func TestQueueWorkerFinishesAllItemsUnderAProcessLimit(t *testing.T) {
	servers := ensemble(t)
	t.Parallel()
	for i, c := range []struct {
		limit int
		fits  bool
		sleep string
	}{{64, true, "3"}, {30, false, "1"}, {12, false, "0.1"}} {
		t.Run(fmt.Sprint(c.limit), func(t *testing.T) {
			t.Parallel()
			f := newFixture(t, servers)
			user := 1_000_000 + os.Getpid()*4 + i // a user ID that has no other processes
			unblockJobs := unblockJobsAtLimit
			if c.fits {
				unblockJobs = "flock -u 9"
			}

			f.run(fmt.Sprintf(`seq 20 | zooctl queue push $P --lines; cp zooctl copy; `+blockJobs+`
				setpriv --reuid %d --regid %[1]d --clear-groups prlimit --nproc=%d bash -c \
					'GOMAXPROCS=2 exec -a zooctl ./copy queue work $P -j 20 --until-empty --tries 1 -- `+blockedJob+` %s' 2> stderr &
				%s; wait $!
				[ "$(zooctl queue len $P)$(zooctl queue dead $P)" = 0 ]`, user, c.limit, c.sleep, unblockJobs))

			if stderr := f.read("stderr"); !c.fits {
				hinttest.Values(t, "job.raiseProcessLimit", stderr) // the hint says to raise the limit; the case with limit 64 shows that doing so helps
			} else {
				assert.NotContains(t, stderr, "process limit", "the worker's stderr")
			}
		})
	}
}

// The Go runtime crashes if RLIMIT_NPROC prevents it from starting a thread, so a queue worker must stay below that
// limit. The test runs many workers at once, because the runtime starts more threads on a busy machine.
func TestQueueWorkersDoNotCrashUnderALowProcessLimit(t *testing.T) {
	f := newFixture(t, ensemble(t))
	t.Parallel()
	f.run(fmt.Sprintf(`cp zooctl copy; user=%d
		for limit in {12,12,12,14,20,30}{,,}; do
			queue=$P/$((++user)); seq 20 | zooctl queue push $queue --lines
			(setpriv --reuid $user --regid $user --clear-groups prlimit --nproc=$limit bash -c \
				"GOMAXPROCS=2 exec -a zooctl ./copy queue work $queue -j 20 --until-empty --tries 1 -- sleep 0.02" 2>> stderr &&
				[ "$(zooctl queue len $queue)$(zooctl queue dead $queue)" = 0 ] || echo $limit >> failed) &
		done
		wait`, 30_000_000+os.Getpid()*20))
	assert.Empty(t, strings.Fields(f.read("failed")), "process limits at which a worker failed")
}

// If a worker starts jobs until it hits the process limit, it crashes when the Go runtime next needs a thread. The
// crash is rare, so this test uses strace to check that no fork fails with EAGAIN.
func TestQueueWorkerStaysBelowTheProcessLimit(t *testing.T) {
	f := newFixture(t, ensemble(t))
	t.Parallel()

	f.run(fmt.Sprintf(`cp zooctl copy; seq 20 | zooctl queue push $P --lines; `+blockJobs+`
		strace -f -qq --seccomp-bpf -e trace=clone,clone3 -e signal=none -o forks \
			setpriv --reuid %d --regid %[1]d --clear-groups prlimit --nproc=34 bash -c \
			'GOMAXPROCS=1 exec -a zooctl ./copy queue work $P -j 20 --until-empty --tries 1 -- `+blockedJob+` 1' 2> stderr &
		`+unblockJobsAtLimit+`; wait $!
		[ "$(zooctl queue len $P)$(zooctl queue dead $P)" = 0 ]`, 400_000_000+os.Getpid()))

	assert.Contains(t, f.read("forks"), "clone", "strace output")
	assert.NotContains(t, f.read("forks"), "EAGAIN", "strace output")
	stderr := f.read("stderr")
	hinttest.Values(t, "job.raiseProcessLimit", stderr)
	assert.NotContains(t, stderr, "no watchdog", "the worker's stderr")
}

// Every job searches PATH for its command, and the Go runtime starts a thread for each slow system call. strace slows
// the search down as a busy machine does.
func TestQueueWorkerSearchesPathForOneJobAtATimeUnderALowProcessLimit(t *testing.T) {
	f := newFixture(t, ensemble(t))
	t.Parallel()

	f.run(fmt.Sprintf(`cp zooctl copy; seq 40 | zooctl queue push $P --lines
		strace -f -qq --seccomp-bpf -e trace=%%%%stat -e inject=%%%%stat:delay_exit=20000 -P /bin/true -o searches \
			setpriv --reuid %d --regid %[1]d --clear-groups prlimit --nproc=34 bash -c \
			'PATH=/bin GOMAXPROCS=1 exec -a zooctl ./copy queue work $P -j 40 --until-empty --tries 1 -- true' 2> stderr
		[ "$(zooctl queue len $P)$(zooctl queue dead $P)" = 0 ]`, 500_000_000+os.Getpid()))

	assert.Contains(t, f.read("searches"), "DELAYED", "strace output")
}

func TestZooctlSurvivesAJobThatExhaustsTheProcessLimit(t *testing.T) {
	f := newFixture(t, ensemble(t))
	t.Parallel()
	f.run(fmt.Sprintf(`cp zooctl copy; seq 50 > items; user=%d
		for holder in {"lock run","elect run","group join"}{,}; do
			((++user))
			setpriv --reuid $user --regid $user --clear-groups prlimit --nproc=40 bash -c \
				"exec -a zooctl ./copy $holder $P/$user -- xargs -a items -P 50 -I {} sleep 600" &>> stderr &
			until [ $(ps -L -o pid= -u $user | wc -l) -ge 40 ]; do kill -0 $!; sleep 0.1; done
			kill $!; wait $! || [ $? = 143 ]
		done`, 200_000_000+os.Getpid()*10))
}

// "lock run" normally starts a watchdog process in addition to the user's command. If the process limit (RLIMIT_NPROC)
// is too low for both, the user's command must run anyway.
func TestLockRunSucceedsUnderALowProcessLimit(t *testing.T) {
	f := newFixture(t, ensemble(t))
	t.Parallel()
	f.run(fmt.Sprintf(`cp zooctl copy; user=%d
		for limit in {13..20}; do
			setpriv --reuid $((++user)) --regid $user --clear-groups prlimit --nproc=$limit bash -c \
				'GOMAXPROCS=2 exec -a zooctl ./copy lock run $P -- true'
		done`, 300_000_000+os.Getpid()*10))
}

// TestZooctlReapsOrphansAsPID1 simulates a container health check that leaves orphaned processes behind.
func TestZooctlReapsOrphansAsPID1(t *testing.T) {
	f := newFixture(t, ensemble(t))
	t.Parallel()
	f.run("zooctl create $P")
	f.start("echo $$ > pid; exec unshare --pid --fork --mount-proc --kill-child zooctl watch $P --initial > stdout")
	f.until("the first event", func() bool { return f.output() != "" })
	f.run(`pgrep -P $(cat pid) > first; nsenter -t $(cat first) -p -m sh -c '(sleep 0.1 &); (setsid sleep 0.1 &)'`)
	f.until("the orphans to be reaped", func() bool { return f.bash("pgrep -P $(cat first)").Run() != nil })
}

// If /proc belongs to another PID namespace, zooctl cannot find all of its descendant processes. After losing a lock,
// zooctl must then warn that another client may have acquired the lock before those processes exited.
func TestZooctlWarnsIfChildProcessesMayHaveRunAfterLockWasLost(t *testing.T) {
	servers := ensemble(t)
	t.Parallel()
	for wrapper, inTime := range map[string]bool{"": true, "unshare --pid --fork --kill-child": false} {
		t.Run(wrapper, func(t *testing.T) {
			t.Parallel()
			f := newLockFixture(t, servers, false)
			proxy := wiretest.NewProxy(t, testzk.First(servers))
			f.start(wrapper + " zooctl -z " + proxy.Addr + " lock run $P --session-timeout 20s -- sh -c 'timeout 1h ./slow; exit' 2> stderr; touch ended")
			f.await("ready")

			proxy.Close()
			proxy.Sever()
			f.run("HOLD touch finish")
			f.await("ended")

			want, unwanted := "exited before another", "may have taken over"
			if !inTime {
				want, unwanted = unwanted, want
			}
			assert.Contains(t, f.read("stderr"), want, "zooctl's stderr")
			assert.NotContains(t, f.read("stderr"), unwanted, "zooctl's stderr")
		})
	}
}
