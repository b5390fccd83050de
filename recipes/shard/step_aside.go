package shard

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/internal/zk/session"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/internal/container"
	"github.com/zooctl/zooctl/recipes/internal/job"
	"github.com/zooctl/zooctl/recipes/internal/lockout"
	"github.com/zooctl/zooctl/recipes/internal/txn"
	"github.com/zooctl/zooctl/recipes/runner"
)

// result is the outcome of one attempt to work on a key. [Options.Do] returns nothing, so [Command] finds the
// result in its context and fills it in.
type result struct {
	failure     string          // empty after a success
	unstartable *runner.Command // the command, if this process cannot run it
	hitLimit    bool            // the cause is the process limit
	denied      *lockout.Access // the required permissions, if this process lacks them

	onStartup func(error) // set by the member; see [runner.Liveness].OnStartup
}

type resultKey struct{}

// lockFailure returns the result of a failed request for the lock at path.
func (m *member) lockFailure(path string, err error) result {
	r := result{failure: err.Error()}
	if errors.Is(err, ops.ErrNoAuth) && m.ownsSession {
		r.denied = &lockout.Access{Parents: []string{membersPath(m.path), path}}
	}
	return r
}

// beginRun counts a job as running, unless the member is stepping aside.
func (m *member) beginRun(k *keyState) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.fault == nil {
		k.runningSince = time.Now()
		m.running++
	}
	return m.fault == nil
}

// record ends an attempt, and steps aside if the member has been stalled for too long.
func (m *member) record(ctx context.Context, k *keyState, r result) {
	m.mu.Lock()
	if !k.runningSince.IsZero() {
		m.running--
		m.stopIfMoved(k.key)
	}

	k.cannotStart = r.unstartable != nil
	k.record(r.failure)
	m.announceIfFailing(k)

	isStalled := r.unstartable != nil || r.denied != nil
	if !isStalled {
		m.stall.Reset()
		m.sharedFault = false
	}
	isDue := isStalled && m.stall.Fail(m.conn)
	m.mu.Unlock()

	if isDue {
		m.stepAside(ctx, r)
	}
}

// stepAside ends the membership if no job is running and another member exists. The transaction checks for
// that member, so that one member remains to report a fault that affects all of them. It also writes to the
// members' parent, so that the others can tell this departure from an ordinary one. They then move a key between
// healthy members only when its job exits, or when another member joins or leaves. Without the write permission on
// the members' parent, such keys move at once.
func (m *member) stepAside(ctx context.Context, fault result) {
	m.mu.Lock()
	peers := m.peers
	mayLeave := m.running == 0 && m.fault == nil && len(peers) > 0
	if mayLeave {
		m.fault = &fault
	}
	m.mu.Unlock()
	if !mayLeave || (fault.unstartable != nil && m.stayIfShared(ctx, peers, fault.failure)) {
		return
	}

	leave := []wire.MultiOp{txn.CheckExists(ops.Join(membersPath(m.path), peers[0])), txn.Delete(m.node()), ops.SetOp(membersPath(m.path), nil, ops.Any)}
	_, err := m.conn.Multi(ctx, leave)
	if errors.Is(err, ops.ErrNoAuth) { // members do not need the write permission
		_, err = m.conn.Multi(ctx, leave[:2])
	}
	m.znode.Record(err) // m.fault keeps other goroutines from doing this concurrently

	if errors.Is(err, ops.ErrNoNode) || ops.Transient(err) || (errors.Is(err, ops.ErrNoAuth) && !m.ownsSession) {
		m.mu.Lock()
		defer m.mu.Unlock()
		m.fault = nil
		return
	}
	m.stop(nil)
}

// stayIfShared cancels stepping aside if the peers cannot start their commands either, and reports whether it did.
// Otherwise the last member would start every key after the repair. When the first peer recovers, the member stays
// for one more session timeout, because a repair does not reach all hosts at once.
func (m *member) stayIfShared(ctx context.Context, peers []string, reason string) bool {
	const sampleSize = 16 // keeps the load independent of the size of the group
	var nodes []string
	for _, i := range rand.Perm(len(peers))[:min(len(peers), sampleSize)] {
		nodes = append(nodes, ops.Join(membersPath(m.path), peers[i]))
	}

	found, err := m.conn.ReadAll(ctx, nodes, ops.Want{Data: true})
	isShared := err == nil && !slices.ContainsFunc(found, func(f ops.Found) bool {
		peer, _ := recipelayout.ParseShardMember(f.Data) // an unreadable peer may be healthy
		// A peer that fails for the same reason has the same fault.
		return !slices.ContainsFunc(peer.Failing, func(k recipelayout.FailingKey) bool { return k.CannotStart || k.Reason == reason })
	})

	m.mu.Lock()
	defer m.mu.Unlock()

	// A missing peer may just have stepped aside itself. Decide again after the next attempt, with the new member list.
	if slices.ContainsFunc(found, func(f ops.Found) bool { return errors.Is(f.Err, ops.ErrNoNode) }) {
		m.fault = nil
		return true
	}

	stays := isShared || m.sharedFault
	m.sharedFault = isShared
	if stays {
		m.fault = nil
		m.stall.Reset()
	}
	return stays
}

// awaitReadable blocks until the member list is readable again. It steps aside if that takes too long.
func (m *member) awaitReadable(ctx context.Context) error {
	for {
		err := lockout.AwaitReadable(ctx, m.conn, membersPath(m.path))
		if !errors.Is(err, ops.ErrNoAuth) {
			return err
		}

		m.mu.Lock()
		isIdle := m.running == 0
		if isIdle { // the member cannot see whether others exist
			m.fault = &result{failure: err.Error(), denied: &lockout.Access{Read: []string{m.path}, Parents: []string{membersPath(m.path)}}}
		}
		m.mu.Unlock()
		if isIdle {
			return err
		}
	}
}

// standAside waits until m.fault is over or ctx is done. It returns an error if the wait needs a new session.
// The member also rejoins an empty group, where it blocks nobody and can report the keys as failing.
func (m *member) standAside(ctx context.Context) error {
	fault := m.fault
	if fault.denied != nil {
		return fault.denied.StepAside(errors.New(fault.failure))
	}

	isRepaired := job.RepairCheck(*fault.unstartable)
	stalled := &session.StalledError[*ops.Conn]{
		Err: errtext.New(ops.ErrSessionExpired, "%s", fault.failure),
		MayRejoin: func(ctx context.Context, c *ops.Conn) bool {
			members, err := container.Stats(ctx, c, membersPath(m.path))
			return err == nil && (members[0].NumChildren == 0 || isRepaired())
		},
	}

	// After the process limit, a session runs only one job at a time for a while, so rejoin with a new one.
	if (fault.hitLimit && m.ownsSession) || !m.hasLeft(ctx) {
		return stalled
	}

	m.notify("%v", stalled)
	if !session.AwaitRepair(ctx, func() bool { return m.conn.Err() != nil || stalled.MayRejoin(ctx, m.conn) }) {
		return nil
	}
	if m.conn.Err() != nil {
		return stalled
	}
	m.notify(session.RejoinMessage)
	return nil
}

// hasLeft deletes the member's znode if the transaction in stepAside did not, and reports whether it is gone.
// Another process may have taken the name since.
func (m *member) hasLeft(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, m.conn.SessionTimeout())
	defer cancel()
	return m.znode.Delete(ctx) == nil && m.conn.Err() == nil
}

func (m *member) notify(format string, args ...any) {
	if m.OnMessage != nil {
		m.OnMessage(fmt.Sprintf(format, args...))
	}
}
