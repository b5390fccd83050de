package pool

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/internal/txn"
)

// Priorities are 0, which comes first, to MaxPriority.
const (
	DefaultPriority = 100
	MaxPriority     = 999
)

// MaxPayload is the limit for a payload, in bytes: the request that records the end of a task
// contains the payload and the output.
const MaxPayload = ops.MaxRequest - MaxOutput - 64<<10

// Task is a task for a worker.
type Task struct {
	ID       string // its name; if it is "", Submit chooses one
	Payload  []byte // the input of the task
	Priority int    // 0, which comes first, to MaxPriority
	Tags     []string
	After    []string // IDs of tasks that must be done first
	Tries    int      // how often it may be tried; 0 is the setting of the pool
	Line     bool     // Payload is a line of text: a command reads it with a newline at the end
}

// Submit adds tasks to a pool and returns their IDs. It creates a missing pool. The tasks may need
// each other, in any order, and tasks that are in the pool already.
//
// The error is ops.ErrNodeExists if an ID was used before, ops.ErrNoNode if a needed task does not
// exist, and recipes.ErrBadData if tasks need each other in a circle or are invalid. Some tasks
// may have been submitted then: the returned IDs are theirs.
func Submit(ctx context.Context, c *ops.Conn, path string, list []Task) ([]string, error) {
	return new(Submitter).Submit(ctx, c, path, list)
}

// Submit is [Submit] with warnings.
func (s *Submitter) Submit(ctx context.Context, c *ops.Conn, path string, list []Task) ([]string, error) {
	list = slices.Clone(list)
	for i := range list {
		if err := list[i].Check(); err != nil {
			return nil, err
		}
	}
	list, err := inOrder(list)
	if err != nil {
		return nil, err
	}
	p := newPool(c, path)
	var unfinished ops.Stat
	var reads sync.WaitGroup // in the round trip of the settings
	reads.Go(func() { p.c.Prepare(ctx) })
	reads.Go(func() { unfinished, _, _ = c.Exists(ctx, p.subpath(tasks)) }) // only a warning depends on it
	set, err := p.open(ctx, true)
	reads.Wait()
	if err != nil {
		return nil, err
	}
	if err := p.checkNeeds(ctx, list); err != nil {
		return nil, err
	}
	s.warnOfLimits(path, int(unfinished.NumChildren), list)
	var ids []string
	stamp := newStamp()
	for i := range list {
		list[i].ID = cmp.Or(list[i].ID, fmt.Sprintf("%s-%05d", stamp, i))
	}
	for part := range slices.Chunk(list, batchTasks) {
		writes := make([][]wire.MultiOp, len(part))
		for i, t := range part {
			writes[i] = p.submitOps(t, stamp, set)
		}
		for len(part) > 0 {
			n := p.c.BatchLength(ctx, writes)
			if err := p.put(ctx, part[:n], slices.Concat(writes[:n]...)); err != nil {
				return ids, err
			}
			for _, t := range part[:n] {
				ids = append(ids, t.ID)
			}
			part, writes = part[n:], writes[n:]
		}
	}
	return ids, nil
}

// batchTasks limits the tasks of a transaction, since each takes a round trip after a lost reply.
const batchTasks = 100

// Check returns why a task is invalid in any pool.
func (t Task) Check() error {
	bad := func(format string, args ...any) error { return errtext.New(recipes.ErrBadData, format, args...) }
	switch {
	case t.ID != "" && (strings.Contains(t.ID, "/") || ops.CheckPath("/"+t.ID) != nil):
		return bad("%q cannot be the name of a task: it becomes the name of a znode", t.ID)
	case t.Priority < 0 || t.Priority > MaxPriority:
		return bad("priority %d: want 0 to %d", t.Priority, MaxPriority)
	case t.Tries < 0:
		return bad("tries %d: want a number above 0", t.Tries)
	case len(t.Payload) > MaxPayload:
		return errtext.New(ops.ErrTooLarge, "a payload has %d bytes, the limit is %d: put it where the workers can read it, and submit the name", len(t.Payload), MaxPayload)
	case slices.Contains(t.After, t.ID) && t.ID != "":
		return bad("the task %s needs itself", t.ID)
	}
	return nil
}

// newStamp returns a unique start for the IDs of one call. IDs sort by the time of their submission.
func newStamp() string {
	random := rand.Text()[:6]
	return "t" + strconv.FormatInt(time.Now().UnixMilli(), 36) + strings.ToLower(random)
}

// inOrder sorts tasks after those that they need, and refuses a circle.
func inOrder(list []Task) ([]Task, error) {
	byID := make(map[string]int)
	for i, t := range list {
		if t.ID == "" {
			continue
		}
		if _, twice := byID[t.ID]; twice {
			return nil, errtext.New(recipes.ErrBadData, "two tasks are called %s", t.ID)
		}
		byID[t.ID] = i
	}
	const visiting, sortedIn = 1, 2
	state := make([]int, len(list))
	var (
		sorted []Task
		chain  []string // of needs that lead to the current task
		visit  func(i int) error
	)
	visit = func(i int) error {
		t := list[i]
		switch state[i] {
		case sortedIn:
			return nil
		case visiting:
			circle := append(chain[slices.Index(chain, t.ID):], t.ID)
			return errtext.New(recipes.ErrBadData, "these tasks need one another in a circle: %s", strings.Join(circle, " needs "))
		}
		state[i] = visiting
		chain = append(chain, t.ID)
		for _, need := range t.After {
			if j, ok := byID[need]; ok {
				if err := visit(j); err != nil {
					return err
				}
			}
		}
		chain = chain[:len(chain)-1]
		state[i] = sortedIn
		sorted = append(sorted, t)
		return nil
	}
	for i := range list {
		if err := visit(i); err != nil {
			return nil, err
		}
	}
	return sorted, nil
}

// checkNeeds fails if a task needs one that is neither in the pool nor in the list. It removes
// needs that are done.
func (p pool) checkNeeds(ctx context.Context, list []Task) error {
	own, others := make(map[string]bool), make(map[string]bool)
	for _, t := range list {
		own[t.ID] = true
	}
	for _, t := range list {
		for _, need := range t.After {
			if strings.Contains(need, "/") || ops.CheckPath("/"+need) != nil {
				return errtext.New(recipes.ErrBadData, "%q is the name of no task", need)
			}
			if !own[need] {
				others[need] = true
			}
		}
	}
	if len(others) == 0 {
		return nil
	}
	if err := p.c.Sync(ctx, p.path); err != nil {
		return err
	}
	states, err := p.states(ctx, keys(others))
	if err != nil {
		return err
	}
	for i := range list {
		t := &list[i]
		for _, need := range t.After {
			if others[need] && states[need] == "" {
				return errtext.New(ops.ErrNoNode, "there is no task %s to wait for", need)
			}
		}
		t.After = slices.DeleteFunc(slices.Clone(t.After), func(need string) bool { return others[need] && states[need] == done })
	}
	return nil
}

func keys(set map[string]bool) []string { return slices.Sorted(maps.Keys(set)) }

// submitOps returns the operations that add a task.
func (p pool) submitOps(t Task, stamp string, set Settings) (all []wire.MultiOp) {
	o := order{Priority: t.Priority, Tags: t.Tags, After: t.After, Tries: cmp.Or(t.Tries, set.Tries), Line: t.Line}
	if !strings.HasPrefix(t.ID, stamp) { // the caller's ID: it must not belong to a task that has ended
		all = slices.Concat(txn.Absent(p.subpath(done, t.ID)), txn.Absent(p.subpath(dead, t.ID)))
	}
	return append(all, txn.Create(p.subpath(tasks, t.ID), t.Payload), txn.Create(p.subpath(waiting, t.ID), marshalJSON(o)))
}

// put applies the transaction that adds tasks. Their names are known before, so that put can find out
// whether it was applied if its answer is lost.
func (p pool) put(ctx context.Context, batch []Task, all []wire.MultiOp) error {
	for {
		before := p.c.Seen()
		_, err := p.c.Multi(ctx, all)
		switch {
		case errors.Is(err, ops.ErrOutcomeUnknown) && ctx.Err() == nil:
			var applied bool
			began := time.Now()
			hasTime := func(err error) bool { return ops.Transient(err) && time.Since(began) < p.c.SessionTimeout() }
			unread := ops.Retry(ctx, hasTime, func() (err error) {
				applied, err = p.wasSubmitted(ctx, batch, before)
				return err
			})
			if unread != nil {
				return err
			}
			if applied {
				return nil
			}
		case errors.Is(err, ops.ErrNodeExists):
			return errtext.New(ops.ErrNodeExists, "there is or was a task %s already", ops.Base(failedPath(err)))
		default:
			return err
		}
	}
}

// wasSubmitted reports whether one transaction after the zxid before has created all tasks of a batch. Tasks with
// their names may be older, or those of another client.
func (p pool) wasSubmitted(ctx context.Context, batch []Task, before int64) (bool, error) {
	if err := p.c.Sync(ctx, p.path); err != nil {
		return false, err
	}
	var first int64
	for _, t := range batch {
		zxid, err := p.submittedAt(ctx, t)
		if first = cmp.Or(first, zxid); err != nil || zxid <= before || zxid != first {
			return false, err
		}
	}
	return true, nil
}

// submittedAt returns the transaction that submitted the task with the name and the payload of t, or 0.
func (p pool) submittedAt(ctx context.Context, t Task) (int64, error) {
	payload, stat, err := p.c.Get(ctx, p.subpath(tasks, t.ID))
	if err == nil && !bytes.Equal(payload, t.Payload) {
		return 0, nil
	}
	if !errors.Is(err, ops.ErrNoNode) {
		return stat.Czxid, err
	}
	ended, err := p.existingResults(ctx, []string{p.subpath(done, t.ID), p.subpath(dead, t.ID)})
	if err != nil || len(ended) == 0 {
		return 0, err
	}
	return ended[0].order.Since, nil
}
