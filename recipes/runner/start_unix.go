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
		r.pipes.abandon()
		return startError(r.Argv[0], err)
	}
	job := watchdog.Job{Path: path, Dir: r.Dir, Argv: r.Argv, Env: r.Env, Terminal: r.tty != nil, Observed: r.isObservedFromStart(), Rules: r.rules()}
	for _, f := range r.tty.addIfForeground(files, r.Stdin, r.Stdout) {
		job.Files = append(job.Files, int(f.Fd())) // Fd also sets blocking mode, which programs expect
	}
	r.jobWants = r.tty.isGiven()
	r.observeOwnGroup()
	err = r.launch(job)
	if errors.Is(err, syscall.ENOEXEC) && isPlainScript(path) {
		job.Path, job.Argv = scriptShell, slices.Concat([]string{"sh", "--", path}, r.Argv[1:])
		err = r.launch(job)
	}
	if err != nil {
		r.pipes.abandon()
		return explainScript(path, startError(r.Argv[0], err))
	}
	r.pipes.started()
	return nil
}

func (r *run) rules() shutdown.Rules {
	return shutdown.Rules{Grace: r.Grace, LeftoverGrace: r.Leftovers, Leftovers: shutdown.Leftovers(r.Survivors)}
}

// errNoWatchdog marks a failure of the watchdog rather than of the command.
var errNoGuard = errors.New("no watchdog")

var warnOfNoGuard sync.Once

// launch starts a job under a watchdog, or directly if the watchdog fails.
func (r *run) launch(job watchdog.Job) error {
	if r.NoGuard {
		return r.launchHere(job)
	}
	err := r.launchGuarded(job)
	if errors.Is(err, errNoGuard) { // an idle watchdog may just have been killed
		err = r.launchGuarded(job)
	}
	if r.IgnoreSignals && r.session != nil && isAtProcessLimit(err) {
		if leasedJobs.Load() > 1 { // prefer fewer jobs with a watchdog to more jobs without
			return syscall.EAGAIN
		}
		giveUpGuards(r.session.Conn())
		err = fmt.Errorf("%w: %w", errNoGuard, errNoRoom)
	}
	if !errors.Is(err, errNoGuard) {
		return err
	}
	if r.session != nil {
		warnOfNoGuard.Do(func() {
			r.message("%v; if this program is killed, waiters must wait until its session expires", err)
		})
	}
	return r.launchHere(job)
}

var errNoRoom = errors.New("the limit of processes leaves no room for it")

// isAtProcessLimit reports whether the process limit kept a job from starting. A watchdog that cannot create
// a thread exits without reporting why.
func isAtProcessLimit(err error) bool {
	return errors.Is(err, syscall.EAGAIN) || (errors.Is(err, errNoGuard) && hasFewProcesses())
}

// launchMu serializes job starts under a low process limit, so that each start sees how much room remains.
var launching sync.Mutex

func (r *run) launchGuarded(job watchdog.Job) error {
	if hasFewProcesses() {
		launching.Lock()
		defer launching.Unlock()
	}
	return r.launchInGuard(job)
}

func (r *run) launchInGuard(job watchdog.Job) error {
	var conn *ops.Conn
	if r.session != nil {
		conn = r.session.Conn()
	}
	pool, g, err := borrowGuard(conn, r.IgnoreSignals)
	if err != nil {
		return fmt.Errorf("%w: %w", errNoGuard, err)
	}
	r.requested = time.Now()
	if err := g.send(watchdog.Request{Kind: watchdog.Start, Job: job, Lease: r.leaseTimes()}); err != nil {
		pool.discard(g)
		return fmt.Errorf("%w: %w", errNoGuard, err)
	}
	report, alive := g.awaitReport()
	switch {
	case !alive && g.missedRequest():
		pool.discard(g)
		return fmt.Errorf("%w: %w", errNoGuard, g.lastErr)
	case alive && report.Kind == watchdog.Unfit:
		pool.giveBackUnfit(g)
		return fmt.Errorf("%w: %w", errNoGuard, report.Errno)
	case alive && report.Kind == watchdog.Failed && report.Errno == syscall.EAGAIN && g.isSlot:
		g.stop()
		if pool.giveBack(nil); pool.hasIdle() { // idle slots take processes too
			return r.launchInGuard(job)
		}
		return report.Errno
	case alive && report.Kind == watchdog.Failed:
		pool.giveBack(g)
		return report.Errno
	}
	g.keeper = report.Keeper
	r.supervisor, r.pool, r.guard = g, pool, g // if it was killed meanwhile, watch finds that out
	r.first, r.group = report.First, report.Group
	return nil
}

func (r *run) launchHere(job watchdog.Job) (err error) {
	if r.tty != nil {
		stops.mu.Lock()
		defer stops.mu.Unlock()
	}
	r.adoption.begin(0)
	lease := r.leaseTimes()
	r.first, err = startChild(func() (int, error) {
		r.supervisor = superviseHere(r.adoption, func(s *watchdog.Supervisor) {
			runtime.LockOSThread() // keep the forking thread alive; see Supervisor.Run
			defer runtime.UnlockOSThread()
			s.Run(job, lease)
		})
		report := <-r.supervisor.reports()
		if report.Kind == watchdog.Failed {
			return 0, report.Errno
		}
		r.adoption.begin(report.First)
		return report.First, nil
	})
	r.group = r.first
	return err
}

// orphanedJobs counts the jobs that this program must terminate itself because their watchdog was killed.
var endingOrphans atomic.Int32

// awaitOtherOrphans returns when this program may die without leaving a job behind.
func awaitOtherOrphans() {
	for endingOrphans.Load() > 0 {
		time.Sleep(minRenewal)
	}
}

// terminateOrphans terminates a job whose watchdog was killed. The watchdog is the job's parent, so the
// signal may have been meant for this program. Also, nothing would terminate the job if this program were
// killed next.
func (r *run) endOrphans() {
	r.guardKilled = true
	r.pool.addOrphaned(1)
	endingOrphans.Add(1)
	r.guard.stop()
	r.guard = nil
	r.warn("%v: stopping the command", ErrGuardKilled)
	r.adoption.begin(r.group)
	group, requested, rules, lease := r.group, r.requested, r.rules(), r.leaseTimes()
	r.supervisor = superviseHere(r.adoption, func(s *watchdog.Supervisor) { s.EndOrphans(group, requested, rules, lease) })
}

// releaseWatchdog frees the watchdog for the next job. If it still has daemons as children, it is stopped
// instead, because they would count as part of the next job.
func (r *run) releaseGuard() {
	switch {
	case r.guardKilled:
		r.pool.addOrphaned(-1)
		r.pool.replaceGuard()
		endingOrphans.Add(-1)
	case r.guard == nil:
		forgetChild(r.first)
	case r.childless:
		r.pool.giveBack(r.guard)
	default:
		r.pool.discard(r.guard)
	}
}
