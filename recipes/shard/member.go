package shard

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/internal/zk/cleanup"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/internal/zk/session"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/internal/job"
	"github.com/zooctl/zooctl/recipes/internal/lockout"
	"github.com/zooctl/zooctl/recipes/internal/owned"
	"github.com/zooctl/zooctl/recipes/internal/reread"
	"github.com/zooctl/zooctl/recipes/lease"
)

// Options configure a member.
type Options struct {
	Name string // the member's name, without a slash, which determines its keys; defaults to "host:pid"

	// Do works on a key until ctx is canceled, which happens when the key moves to another member or its lock
	// is lost. The lock is released after Do returns. If Do returns while this member still owns the key, it
	// is called again after one second.
	Do func(ctx context.Context, key string, lock *recipes.Held)

	// OnMessage, if set, receives status messages and warnings for the user.
	OnMessage func(line string)
}

// member is this process's membership in a shard group.
type member struct {
	Options

	conn        *ops.Conn
	path        string
	keys        []string
	name        string      // name of the member's znode
	digest      string      // identifies the set of keys
	ownsSession bool        // the member may give up the session
	znode       *owned.Node // the member's znode

	wg     sync.WaitGroup
	stop   context.CancelCauseFunc // stops all work
	failed chan struct{}           // wakes publishFailures

	mu          sync.Mutex
	owners      map[string]string             // the result of Divide
	cancelByKey map[string]context.CancelFunc // stops the work on each key that this member serves
	states      map[*keyState]bool            // one for each call of serveKey
	running     int                           // calls of Do in progress
	peers       []string                      // the members that this one may step aside for
	sharedFault bool                          // postpones stepping aside once; see stayIfShared
	stall       session.Stall
	unreleased  []string // lock znodes whose release has failed
	fault       *result  // why the member is stepping aside; no job starts while it is set
}

// Join makes this process a member of the shard group at path and calls opts.Do for each key assigned to it.
// It runs until ctx is done, and then returns nil. If another member has the same name, Join waits until
// that member is gone, even if it uses the same Conn. An empty path stands for the root znode.
//
// The error is recipes.ErrBadData if the existing members use a different set of keys. It is
// ops.ErrSessionExpired if the session is lost; all calls to Do have returned by then. Close c, and rejoin
// with a new session. Join closes c itself if it cannot delete the member's znodes.
func Join(ctx context.Context, c *ops.Conn, path string, keys []string, opts Options) error {
	if len(keys) == 0 {
		return errtext.New(recipes.ErrBadData, "at least one key is required")
	}
	if opts.Do == nil {
		return errtext.New(recipes.ErrBadData, "Options.Do is not set")
	}

	m := &member{Options: opts, conn: c, path: path, keys: slices.Compact(slices.Sorted(slices.Values(keys)))}
	m.ownsSession = session.IsOwnedByProgram(ctx)
	m.states = make(map[*keyState]bool)
	m.failed = make(chan struct{}, 1)
	sum := sha256.Sum256([]byte(strings.Join(m.keys, "\x00")))
	m.digest = hex.EncodeToString(sum[:8])

	m.name = opts.Name
	if m.name == "" {
		host, _ := os.Hostname() // "" if unknown
		m.name = fmt.Sprintf("%s:%d", host, os.Getpid())
	}
	if err := owned.CheckName("member name", m.name); err != nil {
		return err
	}

	m.znode = owned.NewNode(c, m.node())
	defer m.znode.Free()
	err := m.serve(ctx)

	// After a failure, zooctl's commands give up the session, which deletes the znodes without delay.
	abandonsSession := m.ownsSession && ctx.Err() == nil && !errors.Is(err, recipes.ErrBadData)
	if !abandonsSession {
		m.leave()
	}
	return err
}

// leave deletes the member's znodes, or closes the session if that fails.
func (m *member) leave() {
	_ = cleanup.Run(m.conn, nil, m.path, func(ctx context.Context) error {
		if err := m.conn.DeleteSurely(ctx, m.unreleased...); err != nil {
			return err
		}
		return m.znode.Delete(ctx)
	})
}

// serve calls run, and calls it again whenever the member has stepped aside and recovered.
func (m *member) serve(ctx context.Context) error {
	for {
		if err := m.run(ctx); m.fault == nil || ctx.Err() != nil {
			return err
		}
		if err := m.standAside(ctx); ctx.Err() != nil {
			return nil
		} else if err != nil {
			return err
		}
	}
}

// node returns the path of the member's znode.
func (m *member) node() string { return ops.Join(membersPath(m.path), m.name) }

// run joins the group and works until ctx is done, an error occurs, or the member steps aside.
func (m *member) run(ctx context.Context) error {
	c, node := m.conn, m.node()
	m.cancelByKey, m.fault = make(map[string]context.CancelFunc), nil
	m.stall.Reset()
	if err := m.register(ctx, node); err != nil {
		return err
	}

	work, stop := context.WithCancelCause(ctx)
	m.stop = stop
	m.wg.Go(func() { m.publishFailures(work) })
	m.wg.Go(func() { // exits when work is canceled
		job.StopOnSessionLoss(work, c, func(why error) { stop(errtext.New(ops.ErrSessionExpired, "%v", why)) })
	})

	err := m.watchMembers(work)
	if errors.Is(err, ops.ErrClosed) { // a lock request that cannot clean up closes the session
		err = errtext.New(errors.Join(ops.ErrSessionExpired, err), "%v", err)
	}
	stop(err)
	m.wg.Wait()

	switch {
	case ctx.Err() != nil:
		return nil
	case errors.Is(err, recipes.ErrBadData):
		return err
	}
	return context.Cause(work)
}

// membersPath returns the path of the members' parent znode. The key locks are siblings of that znode.
func membersPath(path string) string { return ops.Join(path, recipelayout.ShardMembers) }

// register creates the znode of the member. If the name is in use, register waits until that znode is deleted,
// so that a restarted member gets the same keys again.
func (m *member) register(ctx context.Context, node string) error {
	data, err := json.Marshal(recipelayout.ShardMember{Keys: m.digest})
	if err != nil {
		return err
	}

	warn := sync.OnceFunc(func() { m.notify("there is a member %s already; this one joins when it has gone", m.name) })
	if !m.znode.TryReserve() { // the other member uses the same Conn
		warn()
		if err := m.znode.Reserve(ctx); err != nil {
			return err
		}
	}

	return reread.Until(ctx, false, func(ctx context.Context, _ ops.Event) (bool, <-chan ops.Event, error) {
		names, _, err := m.conn.Children(ctx, membersPath(m.path))
		names = recipelayout.WithoutPlaceholders(names)
		// Check the key set before joining, so that a member with a different set fails without making the
		// others rebalance.
		if err == nil {
			_, err = m.membersWithSameKeys(ctx, slices.DeleteFunc(names, func(name string) bool { return name == m.name }), nil)
		}
		if err != nil && !errors.Is(err, ops.ErrNoNode) {
			return false, nil, err
		}

		_, err = m.conn.Recipe(m.path).Create(ctx, node, data, ops.CreateOptions{Ephemeral: true, Parents: true})
		m.znode.Record(err)
		if !errors.Is(err, ops.ErrNodeExists) {
			return err == nil, nil, err
		}

		_, stat, change, err := m.conn.GetW(ctx, node)
		if errors.Is(err, ops.ErrNoNode) {
			return false, deletedEvent(), nil
		}
		own := stat.EphemeralOwner == m.conn.SessionID()
		if own {
			m.znode.Record(nil)
		} else if err == nil {
			warn()
		}
		return own, change, err
	})
}

// deletedEvent returns an already-fired watch, for a znode that was deleted before it could be watched.
func deletedEvent() <-chan ops.Event {
	c := make(chan ops.Event, 1)
	c <- ops.Event{Type: "deleted"}
	return c
}

// watchMembers recomputes the key assignment whenever a member joins or leaves.
func (m *member) watchMembers(work context.Context) error {
	var r roster
	return reread.Until(work, false, func(ctx context.Context, _ ops.Event) (bool, <-chan ops.Event, error) {
		names, parent, change, err := m.conn.ChildrenW(lockout.WatchContext(ctx), membersPath(m.path))
		if err != nil {
			return false, nil, err
		}
		if !slices.Contains(names, m.name) {
			return false, nil, errtext.New(ops.ErrSessionExpired, "the znode of this member was deleted")
		}

		names = recipelayout.WithoutPlaceholders(names)
		r.update(names, parent)
		if r.czxids, err = m.membersWithSameKeys(ctx, names, r.czxids); err != nil {
			return false, nil, err
		}

		m.rebalance(work, slices.Collect(maps.Keys(r.czxids)), r.followsStepAside(parent))

		var quiet <-chan time.Time
		if r.inDoubt {
			quiet = time.After(await.Jitter(quietPeriod))
		}
		select {
		case ev := <-change:
			if errors.Is(ev.Err, ops.ErrNoAuth) {
				ev.Err = m.awaitReadable(ctx)
			}
			return false, nil, ev.Err
		case <-quiet:
			return false, nil, nil
		}
	})
}

// rebalance starts work on newly assigned keys, and stops work on keys that have moved to other members.
// After a member has stepped aside, running jobs stay, because their new owners may have the same fault.
func (m *member) rebalance(ctx context.Context, members []string, afterStepAside bool) {
	owners := Divide(m.keys, members)

	m.mu.Lock()
	defer m.mu.Unlock()

	// An idle member may or may not be healthy. Only the first key's owner steps aside to find out.
	if len(members) > len(m.keys) && owners[m.keys[0]] != m.name {
		members = slices.Collect(maps.Values(owners))
	}
	m.owners, m.peers = owners, slices.DeleteFunc(members, func(name string) bool { return name == m.name })

	// An idle member may have got a key, and needs time to report a failure.
	if afterStepAside && len(m.peers) == len(m.keys)-1 {
		m.sharedFault = true
	}

	stays := make(map[string]bool)
	for k := range m.states {
		if afterStepAside && !k.runningSince.IsZero() {
			stays[k.key] = true
		}
	}

	for _, key := range m.keys {
		if owners[key] == m.name && m.cancelByKey[key] == nil {
			owned, cancel := context.WithCancel(ctx) //nolint:gosec // m.cancelByKey keeps cancel
			m.cancelByKey[key] = cancel
			m.wg.Go(func() { m.serveKey(owned, ctx, key) }) // exits when owned is canceled
		} else if !stays[key] {
			m.stopIfMoved(key)
		}
	}
}

// stopIfMoved stops the work on a key that belongs to another member. The caller must hold m.mu.
func (m *member) stopIfMoved(key string) {
	if stop := m.cancelByKey[key]; stop != nil && m.owners[key] != m.name {
		stop()
		delete(m.cancelByKey, key)
	}
}

// restartPause is the delay before Do is called again for the same key, or a failed lock request is retried.
const restartPause = time.Second

// serveKey calls Do for a key while holding the key's lock, repeatedly, until ctx is done. work is done when
// the membership ends.
func (m *member) serveKey(ctx, work context.Context, key string) {
	state, path := &keyState{key: key}, Lock(m.path, key)

	m.mu.Lock()
	m.states[state] = true
	m.mu.Unlock()
	defer func() {
		m.mu.Lock()
		defer m.mu.Unlock()
		delete(m.states, state)
	}()

	reported := "" // the last failure shown to the user, who need not see it every second
	for ctx.Err() == nil && m.conn.Err() == nil {
		lock, err := recipes.Acquire(session.SharedWithJobs(ctx), m.conn, path, recipes.LockOptions{Data: []byte(m.name), Within: m.path})
		if err != nil {
			if ctx.Err() == nil && !ops.Transient(err) {
				if err.Error() != reported {
					reported = err.Error()
					m.notify("%v", err)
				}
				m.record(work, state, m.lockFailure(path, err))
			}
			await.Sleep(ctx, restartPause)
			continue
		}
		reported = ""

		for ctx.Err() == nil && lock.Err() == nil {
			if m.beginRun(state) {
				r := result{onStartup: func(err error) { m.recordStartup(state, err) }}
				m.callDo(context.WithValue(ctx, resultKey{}, &r), key, lock)
				m.record(work, state, r)
			}
			if lock.Err() == nil {
				await.Sleep(ctx, restartPause)
			}
		}

		if lock.Err() != nil && m.OnMessage != nil {
			m.OnMessage(fmt.Sprintf("lost the lock for key %s: %v", key, lock.Err()))
		}
		m.release(work, state, lock)
	}
}

// release releases a key's lock. It retries a denied release until work is done, because the key's next owner is
// waiting.
func (m *member) release(work context.Context, state *keyState, lock *recipes.Held) {
	err := lock.Release(context.WithoutCancel(work)) // after an outage, the release continues in the background
	for errors.Is(err, ops.ErrNoAuth) && lock.Err() == nil && await.Sleep(work, restartPause) {
		m.record(work, state, m.lockFailure(lock.Path(), err))
		err = m.conn.DeleteSurely(session.WithoutFence(work), lock.Nodes()...)
	}

	if err != nil && !errors.Is(lock.Err(), lease.ErrDeleted) {
		m.mu.Lock()
		defer m.mu.Unlock()
		m.unreleased = append(m.unreleased, lock.Nodes()...)
	}
}

// callDo calls Options.Do with a context that is canceled if the lock is lost.
func (m *member) callDo(ctx context.Context, key string, lock *recipes.Held) {
	ctx, cancel := context.WithCancel(ctx)
	var watch sync.WaitGroup
	defer watch.Wait()
	defer cancel()
	watch.Go(func() { // exits when ctx is done
		select {
		case <-lock.Lost():
			cancel()
		case <-ctx.Done():
		}
	})

	m.Do(ctx, key, lock)
}

// Lock returns the path of a key's lock.
func Lock(path, key string) string {
	return ops.Join(path, recipelayout.ShardLockName(key))
}
