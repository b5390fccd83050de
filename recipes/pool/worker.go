package pool

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/probe"
	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/zk/cleanup"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/internal/zk/rollback"
	"github.com/zooctl/zooctl/internal/zk/session"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/internal/job"
	"github.com/zooctl/zooctl/recipes/internal/owned"
	"github.com/zooctl/zooctl/recipes/internal/reread"
	"github.com/zooctl/zooctl/recipes/internal/txn"
	"github.com/zooctl/zooctl/recipes/lease"
)

// WorkerOptions configure [Work].
type WorkerOptions struct {
	Name       string        // display name; defaults to "host:pid"
	Slots      int           // number of tasks to run concurrently; 0 means 1
	Tags       []string      // capabilities that tasks can require
	NeverLead  bool          // never become the dispatcher; a pool needs at least one worker that can
	Grace      time.Duration // time that a task has to stop after its lease is lost; see [lease.Keep]
	Limit      time.Duration // per-task timeout, after which Do's context is canceled; 0 means none
	UntilEmpty bool          // return when all tasks in the pool have finished

	// Do runs a task. It is called from Slots goroutines. ctx is canceled when the task is canceled or the
	// worker must stop immediately; Work then waits for Do and ignores its result, except that a canceled task
	// keeps its output. ctx also expires after Limit, but in that case the attempt counts.
	Do func(ctx context.Context, j Job) Ending
	// Closing Drain makes the worker stop taking tasks and return once the running ones have finished. It may
	// be nil.
	Drain <-chan struct{}

	// Health, if set, checks the host at intervals of Every. The worker takes tasks only while the last check has
	// returned nil. Running tasks continue after a failure. A check also fails, and its context is canceled, after
	// Every or 10 seconds, whichever is longer. The next check does not start until it has returned.
	Health func(context.Context) error
	Every  time.Duration // 0 means 10 seconds

	// OnMessage, if set, receives status messages and warnings for the user.
	OnMessage func(line string)
	// OnWarning, if set, replaces OnMessage for the messages that a task is dead, and that the first health check
	// has failed.
	OnWarning func(line string)
}

// Job describes one attempt at a task. It is passed to [WorkerOptions.Do].
type Job struct {
	Task    string // the task ID
	Payload []byte
	Line    bool         // the payload is a line of text: see [Task.Line]
	Try     int          // attempt number, starting at 1; postponed runs count too
	Node    string       // path of a znode that exists while the task is assigned to this worker
	Fence   int64        // the fencing token, which increases with every run
	Slot    int          // from 1 to WorkerOptions.Slots; unique among the worker's running tasks
	Output  int          // the limit for Ending.Output, in bytes
	Lease   *lease.Lease // the lease on the worker's session; the task must stop if it is lost
}

// Ending is the result of one attempt at a task. Code determines what happens next: 0 marks the task as done,
// 75 postpones it, and 65 marks it as dead. Any other code is a failure, and the task is retried until it
// reaches its attempt limit.
type Ending struct {
	Code   int
	Why    string // a short failure reason
	Output []byte // the tail of the output, at most Job.Output bytes
	Cut    int64  // number of output bytes discarded before Output
	// Err, if set, means that this worker is unable to run tasks. The task is returned to the pool without
	// counting the attempt. Once the running tasks have finished, Work returns Err, or nil if Err matches
	// context.Canceled.
	Err error
}

// workerProfile describes a worker to the dispatcher.
type workerProfile recipelayout.PoolWorker

func parseProfile(data []byte) (workerProfile, error) {
	w, err := recipelayout.ParsePoolWorker(data)
	return workerProfile(w), err
}

// worker holds the state of one membership in the pool.
type worker struct {
	pool
	WorkerOptions

	outputLimit atomic.Int64 // the pool's current Settings.Output
	name        string       // the worker's znode name under workers/ and given/
	mayBeListed bool         // the request that creates those znodes has succeeded or got no reply
	profile     workerProfile
	assignments assignmentSet
	slots       job.Slots

	standing  *job.Standing
	readiness probe.Readiness

	// beginDrain makes the worker stop taking tasks. Work returns the cause, which may be nil, after the running tasks
	// finish.
	beginDrain context.CancelCauseFunc

	drainedRemotely bool                   // another process has asked the worker to exit
	awaitedTask     atomic.Pointer[string] // the path that awaitEmpty watches
}

// Work runs a worker for the pool at path, and creates the pool if necessary. It returns nil when the worker
// has been drained, when ctx is done or, with opts.UntilEmpty, when all tasks have finished. The worker's
// unfinished tasks are reassigned to other workers.
//
// Work fails with recipes.ErrBadData if path is a queue.
//
// The error is recipes.ErrBusy if another process has a worker with the same name. It is
// ops.ErrSessionExpired if the session is lost. All calls to Do have returned by then. Close c, and call
// Work again with a new session. A worker that a [Drainer] has asked to exit returns nil instead, so that it does not
// rejoin. Work closes c itself if it cannot delete the worker's znodes.
func Work(ctx context.Context, c *ops.Conn, path string, opts WorkerOptions) error {
	if opts.Do == nil {
		return errtext.New(recipes.ErrBadData, "WorkerOptions.Do is not set")
	}

	for {
		w := &worker{pool: newPool(c, path), WorkerOptions: opts, standing: job.NewStanding()}
		err := w.run(ctx)
		switch {
		case w.drainedRemotely && errors.Is(err, ops.ErrSessionExpired):
			// The request was stored in the worker's ephemeral znode, so a new session would not find it.
			w.notify("%v; this worker was drained, so it does not rejoin", err)
			return nil
		case !errors.Is(err, job.ErrNoProcesses):
			return err
		case w.drainedRemotely:
			return nil
		}

		if rejoin, err := w.awaitProcesses(ctx); !rejoin {
			return err
		}
		w.notify(session.RejoinMessage)
	}
}

// run joins the pool, runs tasks, and leaves the pool.
func (w *worker) run(ctx context.Context) error {
	c := w.conn.Conn
	opts := w.WorkerOptions
	w.assignments.init()
	w.assignments.setPaused(w.Health != nil) // until the first check has passed
	err := w.join(ctx)
	for reread.ShouldRetry(ctx, err) { // retry while no server is reachable
		err = w.join(ctx)
	}
	if err != nil {
		w.leave(ctx)
		return err
	}

	ctx, release := job.WithStopDetector(ctx, opts.Drain)
	defer release()

	// Canceling work aborts the running tasks.
	work, stop := context.WithCancelCause(ctx)
	defer stop(nil)

	// Canceling active lets them finish, but starts no new ones.
	active, beginDrain := context.WithCancelCause(work)
	defer beginDrain(nil)
	w.beginDrain = beginDrain

	// A worker that is being drained takes no tasks, whatever its health check says.
	checking, stopChecks := context.WithCancel(work)
	defer stopChecks()

	var helpers, slots sync.WaitGroup
	helpers.Go(func() { // all helpers exit when work is canceled
		job.StopOnSessionLoss(work, c, func(why error) { stop(sessionLostError(why)) })
		w.assignments.close()
	})
	helpers.Go(func() { w.watchLocalDrain(work, active.Done()) })
	helpers.Go(func() { w.standing.Monitor(work, w.finalStates, w.publishStanding, w.notify) })
	if opts.UntilEmpty {
		helpers.Go(func() { beginDrain(w.awaitEmpty(work)) })
	}
	if opts.Health != nil {
		changed := make(chan struct{}, 1)
		helpers.Go(func() { w.runChecks(checking, changed) })
		helpers.Go(func() { w.followChecks(checking, changed) })
	}
	helpers.Go(func() {
		w.watchRemoteDrain(work, stop)
		stopChecks()
		w.returnUnstartedTasks(work)
	})
	helpers.Go(func() { w.watchSettings(work) })
	helpers.Go(func() { w.watchAssignments(work, stop) })
	if !opts.NeverLead {
		helpers.Go(func() { w.campaign(work) })
	}

	for range w.profile.Slots {
		slots.Go(func() { w.runSlot(work, stop) })
	}
	slots.Wait()

	// Read the causes before stopping the helpers, because that cancels both contexts.
	stopCause, drainCause := context.Cause(work), context.Cause(active)
	stop(nil)
	helpers.Wait()

	// zooctl's commands give up the session after a failure, and a locked-out worker cannot delete its znodes anyway.
	hasFailed := ctx.Err() == nil && (stopCause != nil || errors.Is(drainCause, session.ErrSteppedAside))
	switch {
	case !hasFailed:
		w.leave(ctx)
	case !session.IsOwnedByProgram(ctx):
		w.unregister()
	}
	if errors.Is(stopCause, ops.ErrSessionExpired) {
		w.slots.Backlog.WaitAfterLoss(ctx, c)
	}

	switch {
	case ctx.Err() != nil:
		return nil
	case hasFailed:
		return cmp.Or(stopCause, drainCause)
	case errors.Is(drainCause, context.Canceled):
		return nil
	}
	return drainCause
}

// sessionLostError returns an error that has the message of its argument and matches ops.ErrSessionExpired,
// so that the caller of Work continues with a new session.
func sessionLostError(why error) error { return errtext.New(ops.ErrSessionExpired, "%v", why) }

// errWorkerRemoved means that another client has deleted workers/WORKER or given/WORKER, so this worker no
// longer owns any tasks.
var errWorkerRemoved = errtext.New(ops.ErrSessionExpired, "this worker was removed from the pool: another client deleted the worker's znode")

func (w *worker) notify(format string, args ...any) {
	if w.OnMessage != nil {
		w.OnMessage(fmt.Sprintf(format, args...))
	}
}

func (w *worker) warn(format string, args ...any) {
	job.Warn(w.OnWarning, w.OnMessage, fmt.Sprintf(format, args...))
}

// join opens the pool and registers the worker by creating workers/WORKER and given/WORKER. The znode name
// has a random suffix, so that a restarted worker is not mistaken for its dead predecessor.
func (w *worker) join(ctx context.Context) (err error) {
	// Check for a rollback first, because recreating the pool would hide the loss.
	if err := rollback.DetectorOf(ctx).Check(ctx, w.conn); err != nil {
		return err
	}
	if err := rollback.AwaitOldLeases(ctx, w.conn.Server()); err != nil {
		return err
	}

	_, settings, err := openPool(ctx, w.conn.Conn, w.path, mustExist)
	if errors.Is(err, ops.ErrNoNode) {
		// Create the pool. With UntilEmpty, warn about it, because the path may be a typo.
		if _, settings, err = openPool(ctx, w.conn.Conn, w.path, mayCreate); err == nil && w.UntilEmpty {
			w.notify("there was no pool %s yet, so it has no tasks", w.path)
		}
	}
	if err != nil {
		return err
	}
	w.outputLimit.Store(int64(settings.Output))

	host, err := os.Hostname()
	if err != nil {
		host = "?"
	}
	w.profile = workerProfile{Host: host, Pid: os.Getpid(), Slots: max(w.Slots, 1), Tags: w.Tags}

	name := cmp.Or(w.Name, fmt.Sprintf("%s:%d", host, os.Getpid()))
	if err := owned.CheckName("worker name", name); err != nil {
		return err
	}
	if err := w.checkNameUnused(ctx, name); err != nil {
		return err
	}

	// A retry keeps the name, because the earlier call may have created the znodes.
	if w.name == "" {
		w.name = name + "." + strings.ToLower(rand.Text()[:8])
	}

	profile := w.profile
	profile.Slots = w.usableSlots()
	node := txn.CreateEphemeral(w.subpath(workersDir, w.name), marshalJSON(profile))
	for {
		_, err := w.conn.Multi(ctx, []wire.MultiOp{node, txn.Create(w.subpath(assignedDir, w.name), nil)})

		// The name is unique, so ErrNodeExists means that an earlier attempt succeeded.
		created := err == nil || errors.Is(err, ops.ErrNodeExists)
		w.mayBeListed = w.mayBeListed || created || errors.Is(err, ops.ErrOutcomeUnknown)
		if created {
			return nil
		}
		if !errors.Is(err, ops.ErrOutcomeUnknown) || ctx.Err() != nil {
			return err
		}
	}
}

// checkNameUnused fails if another process runs a worker with this display name. A worker of this process is
// ignored, because its znode may be left over from a lost session that has not expired yet.
func (w *worker) checkNameUnused(ctx context.Context, name string) error {
	names, err := w.children(ctx, workersDir)
	if err != nil {
		return err
	}
	for _, other := range names {
		if recipelayout.WorkerName(other) != name {
			continue
		}

		data, _, err := w.conn.Get(ctx, w.subpath(workersDir, other))
		if err != nil && !errors.Is(err, ops.ErrNoNode) {
			return err
		}

		p, parseErr := parseProfile(data)
		if err != nil || parseErr != nil {
			continue
		}
		isOtherProcess := p.Host != w.profile.Host || p.Pid != w.profile.Pid
		if isOtherProcess {
			return errtext.New(recipes.ErrBusy, "a worker named %s is already running", name)
		}
	}
	return nil
}

// leave moves the worker's tasks back to waiting/ and deletes the worker's znodes, even if ctx is done or its fence
// is lost. If it cannot move the tasks, it deletes just workers/WORKER, or else closes the session. The dispatcher
// then cleans up.
func (w *worker) leave(ctx context.Context) {
	if !w.mayBeListed {
		return
	}
	if !w.conn.Connected() && session.IsOwnedByProgram(ctx) { // do not delay the exit
		_ = w.conn.Close() // the session expires even if this fails
		return
	}

	node := w.subpath(workersDir, w.name)
	_ = cleanup.Run(w.conn, nil, w.path, func(ctx context.Context) error {
		moving, cancel := context.WithTimeout(ctx, w.conn.SessionTimeout()*9/10) // leave some time for the fallback
		defer cancel()
		if w.requeueTasks(moving, func(*taskEntry) bool { return true }, txn.Delete(w.subpath(assignedDir, w.name)), txn.Delete(node)) {
			return nil
		}
		return w.conn.DeleteSurely(ctx, node)
	})
}

// unregister deletes workers/WORKER, or else closes the session. The dispatcher then treats the worker as lost, and
// counts an attempt for each task that it had started.
func (w *worker) unregister() {
	_ = cleanup.Run(w.conn, nil, w.path, func(ctx context.Context) error {
		return w.conn.DeleteSurely(ctx, w.subpath(workersDir, w.name))
	})
}

// requeueTasks moves the worker's tasks that match filter back to waiting/, in one transaction with the extra
// operations, and reports whether it succeeded. It retries until one of the worker's znodes turns out to be deleted,
// the session ends, or ctx is done.
func (w *worker) requeueTasks(ctx context.Context, filter func(*taskEntry) bool, extra ...wire.MultiOp) bool {
	var pause await.Backoff
	for ctx.Err() == nil && w.conn.Err() == nil {
		list, err := w.tasksOf(ctx, w.name)
		if err == nil {
			var all []wire.MultiOp
			for _, e := range list {
				if filter(e) {
					from := txn.Delete(w.descriptorPath(e))
					from.Version = e.stat.Version
					all = append(all, from, txn.Create(w.subpath(waitingDir, e.id), marshalJSON(e.desc)))
				}
			}
			all = append(all, extra...)
			if len(all) == 0 {
				return true
			}
			_, err = w.conn.Multi(ctx, all)
		}

		at := failedPath(err)
		isRemoved := errors.Is(err, ops.ErrNoNode) && (at == w.subpath(assignedDir, w.name) || at == w.subpath(workersDir, w.name))
		if err == nil || isRemoved {
			return err == nil
		}

		await.Sleep(ctx, pause.Next())
	}
	return false
}

// watchSettings applies later calls of [Init] until ctx is done. While the settings cannot be read, the last ones stay
// in effect.
func (w *worker) watchSettings(ctx context.Context) {
	read := func(ctx context.Context, _ ops.Event) (bool, <-chan ops.Event, error) {
		data, _, change, err := w.conn.GetW(ctx, w.path)
		if err != nil {
			return false, nil, err
		}

		if s, err := parseSettings(w.path, data); err == nil {
			w.outputLimit.Store(int64(s.withDefaults().Output))
		}
		return false, change, nil
	}

	for {
		_ = reread.Until(ctx, false, read) // the worker's other requests report the fault
		if !await.Sleep(ctx, await.Jitter(w.conn.SessionTimeout())) {
			return
		}
	}
}

// watchRemoteDrain watches the worker's znode until its Drain flag is set, for example by a [Drainer] in another
// process. It then stops taking tasks. It calls stop if the znode is deleted first.
func (w *worker) watchRemoteDrain(ctx context.Context, stop context.CancelCauseFunc) {
	var pause await.Backoff
	for ctx.Err() == nil {
		data, _, events, err := w.conn.GetW(ctx, w.subpath(workersDir, w.name))
		if errors.Is(err, ops.ErrNoNode) {
			stop(errWorkerRemoved)
		}
		if err != nil {
			await.Sleep(ctx, pause.Next())
			continue
		}

		if current, _ := parseProfile(data); current.Drain {
			w.drainedRemotely = w.assignments.close()
			return
		}

		select {
		case <-events:
		case <-ctx.Done():
		}
	}
}

// returnUnstartedTasks requeues the tasks that a draining worker has not started, until ctx is done. They should not
// have to wait for the running ones. The dispatcher may assign more before it sees the Drain flag, and would move
// those only once another worker has nothing to do.
func (w *worker) returnUnstartedTasks(ctx context.Context) {
	for ctx.Err() == nil {
		w.requeueTasks(session.WithoutFence(ctx), func(e *taskEntry) bool { return !e.started() })

		select {
		case <-w.assignments.addedAfterClose:
		case <-ctx.Done():
		}
	}
}

// watchLocalDrain waits until WorkerOptions.Drain or drainRequested is closed. It then stops taking tasks and
// sets the Drain flag in the worker's znode, so that the dispatcher assigns no more.
func (w *worker) watchLocalDrain(ctx context.Context, drainRequested <-chan struct{}) {
	select {
	case <-drainRequested:
		if ctx.Err() != nil {
			return
		}
	case <-w.Drain:
	case <-ctx.Done():
		return
	}

	w.assignments.close()

	// If the servers reject this, the dispatcher may assign more tasks, which the worker requeues when it exits.
	_ = ops.Retry(ctx, ops.Unanswered, func() error { return w.requestDrain(ctx, w.name) })
}

// awaitEmpty blocks until all tasks in the pool have finished. It watches one task at a time, to avoid
// rereading a long list whenever a task finishes.
func (w *worker) awaitEmpty(ctx context.Context) error {
	return reread.Until(ctx, false, func(ctx context.Context, _ ops.Event) (bool, <-chan ops.Event, error) {
		for {
			remaining, stat, err := w.conn.Children(ctx, w.subpath(tasksDir))
			remaining = recipelayout.WithoutPlaceholders(remaining)
			if err == nil || errors.Is(err, ops.ErrNoNode) {
				err = rollback.DetectorOf(ctx).Check(ctx, w.conn)
			}
			if err != nil || len(remaining) == 0 {
				return err == nil, nil, err
			}

			rollback.DetectorOf(ctx).Observe(w.subpath(tasksDir), stat.Pzxid)
			task := w.subpath(tasksDir, slices.Max(remaining))
			w.awaitedTask.Store(&task)
			_, _, change, err := w.conn.GetW(ctx, task)
			if !errors.Is(err, ops.ErrNoNode) {
				return false, change, err
			}
		}
	})
}
