//go:build unix

package runner

import (
	"errors"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/runner/internal/shutdown"
	"github.com/zooctl/zooctl/recipes/runner/internal/watchdog"
)

// start starts the program at path.
func (r *run) start(path string) error {
	files, err := r.pipes.files(r.Stdin, r.Stdout, r.Stderr)
	if err == nil && slices.ContainsFunc(slices.Concat(r.Argv, r.Env), func(s string) bool { return strings.ContainsRune(s, 0) }) {
		err = syscall.EINVAL
	}
	if err != nil {
		r.pipes.closeAll()
		return startError(r.Argv[0], err)
	}

	job := watchdog.Job{Path: path, Dir: r.Dir, Argv: r.Argv, Env: r.Env, Terminal: r.tty != nil, OwnerGroup: syscall.Getpgrp(), Rules: r.rules()}
	for _, f := range r.tty.addIfForeground(files, r.Stdin, r.Stdout) {
		job.Files = append(job.Files, int(f.Fd())) // Fd also sets blocking mode, which programs expect
	}
	r.jobWantsTerminal, job.Observed = r.tty.isGivenToJob(), r.needsSentinelAtStart()
	r.startOwnSentinel()

	err = r.launch(job)
	if errors.Is(err, syscall.ENOEXEC) && isPlainScript(path) {
		job.Path, job.Argv = scriptShell, slices.Concat([]string{"sh", "--", path}, r.Argv[1:])
		err = r.launch(job)
	}
	if err != nil {
		r.pipes.closeAll()
		return explainMissingInterpreter(path, startError(r.Argv[0], err))
	}

	r.pipes.startCopying()
	return nil
}

func (r *run) rules() shutdown.Rules {
	return shutdown.Rules{Grace: r.Grace, LeftoverGrace: r.Leftovers, Leftovers: survivorPolicies[r.Survivors].leftovers}
}

// errNoWatchdog marks a failure of the watchdog rather than of the command.
var errNoWatchdog = errors.New("no watchdog")

var warnNoWatchdog sync.Once

// checkProcesses is the number of processes in a typical health check: a shell, timeout and a client.
const checkProcesses = 3

// launch starts a job under a watchdog, or directly if the watchdog fails.
func (r *run) launch(job watchdog.Job) (err error) {
	// A check that cannot fork would fail although the job is healthy. It could also take the last thread from the Go
	// runtime, which would crash this program.
	if r.isCheck && !hasRoomForThreads(checkProcesses) {
		return syscall.EAGAIN
	}

	if r.NoGuard {
		return r.launchDirectly(job)
	}

	hadOtherJobs := leasedJobs.Load() > 1
	request := func() { err = r.requestStart(job) }
	inTurn(request)
	if errors.Is(err, errNoWatchdog) { // retry once, because the idle watchdog may just have been killed
		inTurn(request)
	}

	if (r.IgnoreSignals || hasLowProcessLimit()) && r.session != nil && isAtProcessLimit(err) {
		// A worker should run fewer parallel jobs rather than run them without a watchdog.
		if r.IgnoreSignals && leasedJobs.Load() > 1 {
			return syscall.EAGAIN
		}
		if r.IgnoreSignals && hadOtherJobs { // they exited during the attempt, so there may be room now
			return r.launch(job)
		}
		disableWatchdogs(r.session.Conn())
		err = fmt.Errorf("%w: %w", errNoWatchdog, errProcessLimit)
	}
	if !errors.Is(err, errNoWatchdog) {
		return err
	}

	if r.session != nil {
		warnNoWatchdog.Do(func() {
			r.message("%v; if this program is killed, waiters must wait until its session expires", err)
		})
	}
	return r.launchDirectly(job)
}

var errProcessLimit = errors.New("the process limit is too low to start the helper process that supervises the command")

// isAtProcessLimit reports whether the process limit kept a job from starting. A watchdog that cannot create
// a thread exits without reporting why.
func isAtProcessLimit(err error) bool {
	return errors.Is(err, syscall.EAGAIN) || (errors.Is(err, errNoWatchdog) && hasLowProcessLimit())
}

// launchMu serializes the steps of job starts under a low process limit.
var launchMu sync.Mutex

// inTurn runs a step of a job's start. Under a low process limit, jobs start one at a time. Each job can then count
// the threads that are still available, and Go does not start a thread for every job that is in a system call.
func inTurn(step func()) {
	if hasLowProcessLimit() {
		launchMu.Lock()
		defer launchMu.Unlock()
	}
	step()
}

// requestStart borrows a watchdog and asks it to start job. If the watchdog is at fault, the error wraps
// errNoWatchdog.
func (r *run) requestStart(job watchdog.Job) error {
	var conn *ops.Conn
	if r.session != nil {
		conn = r.session.Conn()
	}
	pool, g, err := borrowWatchdog(conn, r.IgnoreSignals)
	if err != nil {
		return fmt.Errorf("%w: %w", errNoWatchdog, err)
	}

	r.startRequestedAt = time.Now()
	if err := g.send(watchdog.Request{Kind: watchdog.Start, Job: job, Lease: r.leaseDeadlines()}); err != nil {
		pool.discard(g)
		return fmt.Errorf("%w: %w", errNoWatchdog, err)
	}

	report, alive := g.awaitReport()
	switch {
	case !alive && g.missedRequest():
		pool.discard(g)
		return fmt.Errorf("%w: %w", errNoWatchdog, g.lastErr)
	case alive && report.Kind == watchdog.OutOfResources:
		pool.releaseExhausted(g)
		return fmt.Errorf("%w: %w", errNoWatchdog, report.Errno)
	case alive && report.Kind == watchdog.StartFailed && report.Errno == syscall.EAGAIN && g.isSlot:
		g.stop()
		if pool.release(nil); pool.hasIdle() { // an idle slot already has a subreaper process, so retry with that slot
			return r.requestStart(job)
		}
		return report.Errno
	case alive && report.Kind == watchdog.StartFailed:
		pool.release(g)
		return report.Errno
	}

	g.subreaperPID = report.Keeper
	r.supervisor = g // if the watchdog has been killed, eventLoop detects that
	r.pool = pool
	r.watchdog = g
	r.mainPID = report.First
	r.group = report.Group
	r.seesAllKeySignals = report.ChecksSender
	return nil
}

// launchDirectly starts job as a child of this program, without a watchdog.
func (r *run) launchDirectly(job watchdog.Job) (err error) {
	if r.tty != nil {
		stopSignalState.mu.Lock()
		defer stopSignalState.mu.Unlock()
	}

	r.orphans.setNoWatchdog(0)
	lease := r.leaseDeadlines()
	r.mainPID, err = startChild(func() (int, error) {
		r.supervisor = superviseInProcess(r.orphans, func(s *watchdog.Supervisor) {
			runtime.LockOSThread() // keep the forking thread alive; see Supervisor.Run
			defer runtime.UnlockOSThread()
			s.Run(job, lease)
		})
		report := <-r.supervisor.reports()
		if report.Kind == watchdog.StartFailed {
			return 0, report.Errno
		}
		r.orphans.setNoWatchdog(report.First)
		return report.First, nil
	})

	r.group = r.mainPID
	return err
}

// orphanedJobs counts the jobs that this program must terminate itself because their watchdog was killed.
var orphanedJobs atomic.Int32

// awaitOtherOrphans waits until every job whose watchdog was killed has exited. Until then this program must
// stay alive, because nothing else would terminate those jobs.
func awaitOtherOrphans() {
	for orphanedJobs.Load() > 0 {
		time.Sleep(minRenewInterval)
	}
}

// terminateOrphans terminates a job whose watchdog was killed, using an in-process supervisor. The job is not
// allowed to continue for two reasons. It may have run 'kill -9 $PPID' in order to kill zooctl, and nothing
// would terminate it if this program were killed next.
func (r *run) terminateOrphans() {
	r.watchdogKilled = true
	r.pool.addOrphaned(1)
	orphanedJobs.Add(1)
	r.watchdog.stop()
	r.watchdog = nil
	r.warn("%v: stopping the command", ErrGuardKilled)
	r.orphans.setNoWatchdog(r.group)

	mainPID := r.mainPID
	if r.mainExited { // its PID may have been reused
		mainPID = 0
	}
	group := r.group
	requested := r.startRequestedAt
	rules := r.rules()
	lease := r.leaseDeadlines()
	r.supervisor = superviseInProcess(r.orphans, func(s *watchdog.Supervisor) { s.TerminateOrphans(mainPID, group, requested, rules, lease) })
}

// releaseWatchdog frees the watchdog for the next job. If it still has daemons as children, it is stopped
// instead, because they would count as part of the next job.
func (r *run) releaseWatchdog() {
	switch {
	case r.watchdogKilled:
		r.pool.addOrphaned(-1)
		r.pool.replaceWatchdog()
		orphanedJobs.Add(-1)
	case r.watchdog == nil:
		forgetChild(r.mainPID)
	case r.childless:
		r.pool.release(r.watchdog)
	default:
		r.pool.discard(r.watchdog)
	}
}
