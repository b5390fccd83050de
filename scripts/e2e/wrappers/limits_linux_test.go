package wrappers

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/zooctl/zooctl/internal/testutil/hinttest"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops/wire/wiretest"
)

// On a busy machine, short jobs can exit as fast as a worker starts them, so that it never reaches the process limit.
// The jobs therefore wait for a file lock, which is released once the background worker has reported the limit.
const (
	blockJobs          = `exec 9> gate; chmod a+r gate; flock 9`
	blockedJob         = `flock --no-fork --shared gate sleep`
	unblockJobsAtLimit = `until grep -qs 'process limit is reached' stderr; do kill -0 $!; sleep 0.1; done; flock -u 9`
)

// TestWorkerDoesAllItemsAtAnyLimitOfProcesses: threads count against 'ulimit -u' too. At 64, xargs runs 20 at a time.
func TestWorkerDoesAllItemsAtAnyLimitOfProcesses(t *testing.T) {
	servers := ensemble(t)
	t.Parallel()
	for i, c := range []struct {
		limit int
		fits  bool
		sleep string
	}{{64, true, "3"}, {30, false, "1"}, {12, false, "0.1"}} {
		t.Run(fmt.Sprint(c.limit), func(t *testing.T) {
			t.Parallel()
			s := newScene(t, servers)
			user := 1_000_000 + os.Getpid()*4 + i // one without other processes
			unblockJobs := unblockJobsAtLimit
			if c.fits {
				unblockJobs = "flock -u 9"
			}
			s.run(fmt.Sprintf(`seq 20 | zooctl queue push $P --lines; cp zooctl copy; `+blockJobs+`
				setpriv --reuid %d --regid %[1]d --clear-groups prlimit --nproc=%d bash -c \
					'GOMAXPROCS=2 exec -a zooctl ./copy queue work $P -j 20 --until-empty --tries 1 -- `+blockedJob+` %s' 2> stderr &
				%s; wait $!
				[ "$(zooctl queue len $P)$(zooctl queue dead $P)" = 0 ]`, user, c.limit, c.sleep, unblockJobs))
			if said := s.read("stderr"); !c.fits {
				hinttest.Values(t, "job.raiseProcessLimit", said) // the first row follows it
			} else if strings.Contains(said, "process limit") {
				t.Errorf("it says %q", said)
			}
		})
	}
}

// TestWorkersLeaveRoomForThreads: on a busy machine Go starts further threads, and ends a program that cannot. Each
// worker here is the load of the others.
func TestWorkersLeaveRoomForThreads(t *testing.T) {
	s := newScene(t, ensemble(t))
	t.Parallel()
	s.run(fmt.Sprintf(`cp zooctl copy; user=%d
		for limit in {12,12,12,14,20,30}{,,}; do
			queue=$P/$((++user)); seq 20 | zooctl queue push $queue --lines
			(setpriv --reuid $user --regid $user --clear-groups prlimit --nproc=$limit bash -c \
				"GOMAXPROCS=2 exec -a zooctl ./copy queue work $queue -j 20 --until-empty --tries 1 -- sleep 0.02" 2>> stderr &&
				[ "$(zooctl queue len $queue)$(zooctl queue dead $queue)" = 0 ] || echo $limit >> failed) &
		done
		wait`, 30_000_000+os.Getpid()*20))
	if limits := s.read("failed"); limits != "" {
		t.Errorf("workers have failed at the limits %v", strings.Fields(limits))
	}
}

// A worker that finds the limit by trial and error crashes if the Go runtime needs a thread at that moment.
// The crash is rare, so this test looks for its precondition: a fork that the kernel rejects.
func TestWorkerStaysBelowTheProcessLimit(t *testing.T) {
	s := newScene(t, ensemble(t))
	t.Parallel()
	s.run(fmt.Sprintf(`cp zooctl copy; seq 20 | zooctl queue push $P --lines; `+blockJobs+`
		strace -f -qq --seccomp-bpf -e trace=clone,clone3 -e signal=none -o forks \
			setpriv --reuid %d --regid %[1]d --clear-groups prlimit --nproc=34 bash -c \
			'GOMAXPROCS=1 exec -a zooctl ./copy queue work $P -j 20 --until-empty --tries 1 -- `+blockedJob+` 1' 2> stderr &
		`+unblockJobsAtLimit+`; wait $!
		[ "$(zooctl queue len $P)$(zooctl queue dead $P)" = 0 ]`, 400_000_000+os.Getpid()))
	if forks := s.read("forks"); !strings.Contains(forks, "clone") || strings.Contains(forks, "EAGAIN") {
		t.Errorf("want only successful forks, got:\n%s", forks)
	}
	stderr := s.read("stderr")
	hinttest.Values(t, "job.raiseProcessLimit", stderr)
	if strings.Contains(stderr, "no watchdog") {
		t.Errorf("the worker disabled its watchdog: %s", stderr)
	}
}

func TestHolderSurvivesAJobAtTheProcessLimit(t *testing.T) {
	s := newScene(t, ensemble(t))
	t.Parallel()
	s.run(fmt.Sprintf(`cp zooctl copy; seq 50 > items; user=%d
		for holder in {"lock run","elect run","group join"}{,}; do
			((++user))
			setpriv --reuid $user --regid $user --clear-groups prlimit --nproc=40 bash -c \
				"exec -a zooctl ./copy $holder $P/$user -- xargs -a items -P 50 -I {} sleep 600" &>> stderr &
			until [ $(ps -L -o pid= -u $user | wc -l) -ge 40 ]; do kill -0 $!; sleep 0.1; done
			kill $!; wait $! || [ $? = 143 ]
		done`, 200_000_000+os.Getpid()*10))
}

// At some of these limits the watchdog fits, but leaves no room for the job.
func TestHolderRunsItsJobAtALowProcessLimit(t *testing.T) {
	s := newScene(t, ensemble(t))
	t.Parallel()
	s.run(fmt.Sprintf(`cp zooctl copy; user=%d
		for limit in {13..20}; do
			setpriv --reuid $((++user)) --regid $user --clear-groups prlimit --nproc=$limit bash -c \
				'GOMAXPROCS=2 exec -a zooctl ./copy lock run $P -- true'
		done`, 300_000_000+os.Getpid()*10))
}

// TestFirstProcessOfAContainerReaps: a health check enters the container, and leaves orphans.
func TestFirstProcessOfAContainerReaps(t *testing.T) {
	s := newScene(t, ensemble(t))
	t.Parallel()
	s.run("zooctl create $P")
	s.start("echo $$ > pid; exec unshare --pid --fork --mount-proc --kill-child zooctl watch $P --initial > stdout")
	s.until("the first event", func() bool { return s.output() != "" })
	s.run(`pgrep -P $(cat pid) > first; nsenter -t $(cat first) -p -m sh -c '(sleep 0.1 &); (setsid sleep 0.1 &)'`)
	s.until("the orphans to be reaped", func() bool { return s.bash("pgrep -P $(cat first)").Run() != nil })
}

// TestAllClearOnlyIfItWasSeen: without a /proc of its own, zooctl cannot end a step in another process group.
func TestAllClearOnlyIfItWasSeen(t *testing.T) {
	servers := ensemble(t)
	t.Parallel()
	for wrapper, inTime := range map[string]bool{"": true, "unshare --pid --fork --kill-child": false} {
		t.Run(wrapper, func(t *testing.T) {
			t.Parallel()
			s := stage(t, servers, false)
			proxy := wiretest.NewProxy(t, clustertest.First(servers))
			s.start(wrapper + " zooctl -z " + proxy.Addr + " lock run $P --session-timeout 20s -- sh -c 'timeout 1h ./slow; exit' 2> stderr; touch ended")
			s.await("ready")
			proxy.Close()
			proxy.Sever()
			s.run("HOLD touch finish")
			s.await("ended")
			if said := s.read("stderr"); strings.Contains(said, "exited before another") != inTime || strings.Contains(said, "may have taken over") == inTime {
				t.Errorf("it says %q", said)
			}
		})
	}
}
