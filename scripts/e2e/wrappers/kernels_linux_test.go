package wrappers

import (
	"os/exec"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"github.com/zooctl/zooctl/internal/testutil/must"
)

// These command prefixes imitate other hosts.
const (
	noSubreapers = "hostsim no-subreapers "
	linux310     = "hostsim linux-3.10 "

	// PID 1 waits only for its own child, so orphans remain as zombies, as in a container that runs sleep or tail.
	lazyInit = "unshare --pid --fork --mount-proc --kill-child timeout 1h "
)

// kernels holds a command prefix for each kernel that makes zooctl track a job differently.
var kernels = map[string]string{"current kernel": "", "no subreapers": noSubreapers, "Linux 3.10": linux310}

// buildHostsim builds the program that imitates other hosts, and returns its directory.
func buildHostsim(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	out, err := exec.Command("go", "build", "-o", dir, "../hosts/hostsim").CombinedOutput()
	require.NoError(t, err, "building hostsim:\n%s", out)
	return dir
}

// newHostFixture returns a fixture that has the hostsim program in dir on its PATH.
func newHostFixture(t *testing.T, servers, dir string) *fixture {
	t.Helper()
	f := newFixture(t, servers)
	f.run("cp " + dir + "/hostsim .")
	return f
}

// Without child subreapers, a process whose parent has exited is no longer a descendant of zooctl. It still belongs to
// the job if it is in the job's process group.
func TestProcessGroupIsKilledBeforeReleaseWithoutSubreapers(t *testing.T) {
	servers, hostsim := ensemble(t), buildHostsim(t)
	t.Parallel()

	const (
		lockRun   = "zooctl lock run $P --grace 1s -- "
		terminate = "kill $(cat holder)"
		killGuard = "kill -9 $(cat guard)"
	)
	for name, c := range map[string]struct{ holder, stop string }{
		"zooctl is terminated":               {lockRun + "./job", terminate},
		"the command is killed":              {lockRun + "./job", "kill -9 $(cat main)"},
		"the command leads a group":          {lockRun + "timeout 1h ./job", terminate},
		"the watchdog is killed":             {lockRun + "./handshake", killGuard},
		"the watchdog of a leader is killed": {lockRun + "setsid ./handshake", killGuard},
		"a worker's command is killed": {
			"zooctl queue work $P/queue -j 2 --until-empty --tries 1 --grace 1s -- ./job", "kill -9 $(cat main)",
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := newHostFixture(t, servers, hostsim)
			f.script("job", `echo $$ > main; echo $PPID > guard; (sh work . &); exec sleep 1000`)
			if strings.Contains(c.holder, "queue") {
				f.run("zooctl queue push $P/queue item")
			}

			// zooctl returns the signal only after the watchdog has told it the job's process group.
			f.script("handshake", `trap 'exec ./job' USR1; kill -USR1 $PPID; while :; do sleep 0.1; done`)

			f.start(noSubreapers + c.holder + " 2> stderr & echo $! > holder; wait; touch ended")
			f.await("started")
			f.until("the holder's PID", func() bool { return f.read("holder") != "" })
			f.run(c.stop)
			f.await("ended")

			assert.False(t, f.isWorking("."), "whether the orphan still runs after zooctl has exited")
		})
	}
}

// An orphan that is cleaning up must get its grace period, and must not overlap with the next holder.
func TestOrphanFinishesBeforeNextHolderWithoutSubreapers(t *testing.T) {
	servers, hostsim := ensemble(t), buildHostsim(t)
	t.Parallel()
	f := newHostFixture(t, servers, hostsim)

	f.start("echo $$ > holder; exec " + noSubreapers +
		"zooctl lock run $P --session-timeout 40s --grace 10s -- sh -c '(sh work . &); exec sleep 1000' 2> stderr")
	f.await("started")
	f.run("kill -9 $(cat holder)")

	f.start("zooctl lock run $P -- sh -c 'flock -n busy true || touch overlap; touch next'")
	f.await("next")
	assert.False(t, f.exists("overlap"), "whether the next holder started while the orphan was running")
	assert.Equal(t, 1, strings.Count(f.read("terms"), "\n"), "number of times that the orphan received SIGTERM")
}

func TestOrphanedZombieDoesNotKeepTheLock(t *testing.T) {
	servers, hostsim := ensemble(t), buildHostsim(t)
	t.Parallel()

	for name, kernel := range kernels {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := newHostFixture(t, servers, hostsim)

			// cat exits when the orphan has closed the pipe.
			f.script("job", `(true &) | cat`)
			f.run(lazyInit + kernel + "zooctl lock run $P -- ./job")
			f.run("seq 4 | zooctl queue push $P/queue --lines")
			f.run(lazyInit + kernel + "zooctl queue work $P/queue -j 2 --until-empty -- ./job")
		})
	}
}

// Only its parent can reap a zombie, so zooctl must not wait for one whose parent is outside the job.
func TestForeignZombieInTheProcessGroupDoesNotKeepTheLock(t *testing.T) {
	servers, hostsim := ensemble(t), buildHostsim(t)
	t.Parallel()

	for name, kernel := range kernels {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := newHostFixture(t, servers, hostsim)
			f.script("job", `ps -o pgid= $$ > tmp; mv tmp group; until [ -e finish ]; do sleep 0.1; done`)

			// A process can join only a group in its own Unix session, so zooctl must stay in the test's session.
			holder := f.bash(kernel + "zooctl lock run $P -- ./job 2> stderr; echo $? > code")
			require.NoError(t, holder.Start())
			go holder.Wait()
			f.await("group")

			group := must.Get(strconv.Atoi(strings.TrimSpace(f.read("group"))))(t)
			zombie := exec.Command("true")
			zombie.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pgid: group}
			require.NoError(t, zombie.Start())
			defer zombie.Wait()
			f.until("the zombie", func() bool {
				return unix.Waitid(unix.P_PID, zombie.Process.Pid, new(unix.Siginfo), unix.WEXITED|unix.WNOWAIT, nil) == nil
			})

			f.touch("finish")
			f.until("zooctl to exit", func() bool { return f.read("code") != "" })
			assert.Equal(t, "0\n", f.read("code"), "exit code of zooctl")
			assert.Empty(t, f.read("stderr"), "zooctl's stderr")
		})
	}
}

// With hidepid=2, /proc hides a process even from its own user if that user may not read the executable, or if the
// executable has capabilities. Linux 3.10 has no other list of a process's children.
func TestHiddenProcessIsKilledOnLinux310(t *testing.T) {
	servers, hostsim := ensemble(t), buildHostsim(t)
	t.Parallel()

	const service = `./hidden-sh -c 'trap "" TERM; : > started; exec ./hidden-sleep 1000'`
	for name, command := range map[string]string{
		"the command":            "exec " + service,
		"a group leader":         "exec setsid " + service,
		"a child":                service + " & wait",
		"the parent of a zombie": `./hidden-sh -c 'trap "" TERM; touch started & exec ./hidden-sleep 1000' & wait`,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := newHostFixture(t, servers, hostsim)
			f.script("job", command)
			f.run(`chmod 777 .; cp zooctl copy; install -m 711 /bin/dash hidden-sh; install -m 711 /bin/sleep hidden-sleep`)
			f.script("holder", "exec -a zooctl ./copy lock run $P --grace 1s -- ./job")

			// Deleting the lock makes zooctl stop the job. cat exits when the job's last process has closed the pipe.
			f.script("host", `mount -t proc -o hidepid=2 proc /proc || exit
				`+linux310+`hostsim user 4711 ./holder > >(cat; touch closed) &
				until [ -e started ]; do sleep 0.1; done
				zooctl rm -r $P; wait $!
				until [ -e closed ]; do sleep 0.1; done`)
			f.run("unshare --mount --pid --fork --kill-child ./host 2> stderr")

			assert.Contains(t, f.read("stderr"), "killing the job with SIGKILL", "zooctl's stderr")
		})
	}
}

// Before Linux 5.3, zooctl has to poll for the exit of the process that --pid names.
func TestPIDFlagDoesNotWaitUntilTheScriptIsReaped(t *testing.T) {
	servers, hostsim := ensemble(t), buildHostsim(t)
	t.Parallel()

	for name, command := range map[string]string{
		"lock":            "zooctl lock hold $P --pid $$",
		"ephemeral znode": "zooctl create -p -e $P/znode --pid $$",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := newHostFixture(t, servers, hostsim)
			f.script("script", command+" && touch held; until [ -e finish ]; do sleep 0.1; done")
			isHeld := func() bool { return f.bash(`[ -n "$(zooctl ls $P)" ]`).Run() == nil }

			// The script's parent becomes sleep, which never reaps it.
			f.start(linux310 + "./script 2> stderr & exec sleep 1000")
			f.await("held")
			assert.True(t, isHeld(), "whether the znode exists while the script runs")

			f.touch("finish")
			f.until("the znode to be deleted", func() bool { return !isHeld() })
		})
	}
}

// /proc shows a process as a zombie once its main thread has exited, even if other threads still run.
func TestPIDFlagWaitsForAllThreadsOnLinux310(t *testing.T) {
	servers, hostsim := ensemble(t), buildHostsim(t)
	t.Parallel()
	f := newHostFixture(t, servers, hostsim)
	f.script("script", `#!/usr/bin/python3
import ctypes, os, threading, time
os.system(f"zooctl lock hold $P --pid {os.getpid()}")
threading.Thread(target=time.sleep, args=[1000]).start()
ctypes.CDLL(None).pthread_exit(None)`)

	f.start("echo $$ > pid; exec " + linux310 + "./script 2> stderr")
	f.until("the main thread to exit", func() bool { return f.bash("grep -q ') Z ' /proc/$(cat pid)/stat").Run() == nil })
	assert.EqualError(t, f.bash("zooctl lock run $P -w 2s -- true").Run(), "exit status 75", "lock run beside the thread")

	f.run("kill -9 $(cat pid); zooctl lock run $P -- true")
}

// If the watchdog is killed, zooctl must adopt the job. Linux before 4.11 allows that only if zooctl was a child
// subreaper when it forked the watchdog. gVisor also requires zooctl to be one when the watchdog becomes one.
func TestZooctlBecomesASubreaperBeforeItsWatchdog(t *testing.T) {
	f := newFixture(t, ensemble(t))
	t.Parallel()
	f.run("strace -f -qq -e trace=prctl,execve -e signal=none -o trace zooctl lock run $P -- /bin/true")

	var events []string
	calls := regexp.MustCompile(`PR_SET_CHILD_SUBREAPER, (\d)|execve\("[^"]*", \["(guard|/bin/true)`)
	for _, match := range calls.FindAllStringSubmatch(f.read("trace"), -1) {
		if match[1] != "" {
			events = append(events, "subreaper="+match[1])
		} else {
			events = append(events, "exec "+match[2])
		}
	}

	want := []string{
		"subreaper=1", "exec guard", "subreaper=0", // zooctl adopts nothing while it waits for the lock
		"subreaper=1", "subreaper=1", "exec /bin/true", // first zooctl, then the watchdog
		"subreaper=0",
	}
	assert.Equal(t, want, events, "system calls in the trace:\n%s", f.read("trace"))
}
