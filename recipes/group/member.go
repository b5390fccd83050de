package group

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/internal/zk/cleanup"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/internal/owned"
	"github.com/zooctl/zooctl/recipes/internal/reread"
)

// Member configures this process's membership in a group. Call [Member.Stay] to join.
type Member struct {
	ID     string // must not contain a slash; defaults to "host:pid"
	Data   []byte
	Unique bool // fail with [recipes.ErrBusy] if another member has this ID, instead of waiting until it has left

	Health func(context.Context) error // optional health check; the member is in the group only while it returns nil
	Every  time.Duration               // interval between health checks; 0 means 10 seconds

	Joined func(*ops.Conn) // called whenever the member has joined; may be nil

	// OnMessage, if set, receives status messages and warnings for the user.
	OnMessage func(line string)

	lostSessions []int64 // the sessions that have ended during Stay; protected by lostSessionsMu
}

// lostSessionsMu is not a field, because callers copy a Member.
var lostSessionsMu sync.Mutex

// recordLoss remembers the session of c if it has ended. ClickHouse Keeper keeps its znodes until the session timeout,
// and the member must not mistake its own znode for another member's.
func (m *Member) recordLoss(c *ops.Conn) {
	if c.Err() == nil {
		return
	}

	lostSessionsMu.Lock()
	defer lostSessionsMu.Unlock()
	m.lostSessions = append(m.lostSessions, c.SessionID())
}

func (m *Member) hasLost(session int64) bool {
	lostSessionsMu.Lock()
	defer lostSessionsMu.Unlock()
	return slices.Contains(m.lostSessions, session)
}

func (m *Member) id() string { return cmp.Or(m.ID, recipes.Who()) }

func (m *Member) healthCheckInterval() time.Duration {
	if m.Every <= 0 {
		return 10 * time.Second
	}
	return m.Every
}

// errPersistentZnode means that the member's name is taken by a persistent znode.
var errPersistentZnode = errtext.New(recipes.ErrBadData, "cannot join the group: a persistent znode with this member's name already exists")

// Stay joins the group at path and keeps m in it until ctx is done, then leaves. It returns the cause of ctx,
// or the error that prevents membership. If the session is lost, Stay can be called again with a new one. Use
// the same Member for that, so that it can tell its own old znode from another member's.
//
// Members that share a Conn compete for an ID like any others. An empty path stands for the root znode.
func (m *Member) Stay(ctx context.Context, c *ops.Conn, path string) error {
	if err := owned.CheckName("member ID", m.id()); err != nil {
		return err
	}

	node := ops.Join(path, m.id())
	if err := ops.CheckPath(node); err != nil {
		return &ops.Error{Op: "join", Path: node, Err: err}
	}

	defer m.recordLoss(c)

	own := owned.NewNode(c, node)
	defer own.Free()
	// If the cleanup fails, it closes the session.
	defer func() { _ = cleanup.Run(c, cleanup.ExitOf(ctx), ops.Parent(node), own.Delete) }()

	for starting := true; ; {
		err := m.awaitHealthy(ctx, starting)
		if err == nil {
			err = m.join(ctx, c, node, own)
		}
		if err == nil {
			starting = false
			if m.Joined != nil {
				m.Joined(c)
			}
			err = m.monitor(ctx, c, node, own)
		}

		switch {
		case ctx.Err() != nil:
			return context.Cause(ctx)
		case err != nil && !reread.ShouldRetry(ctx, err):
			return err
		}
	}
}

func (m *Member) notify(format string, args ...any) {
	if m.OnMessage != nil {
		m.OnMessage(fmt.Sprintf(format, args...))
	}
}

// initialCheckInterval is the time between the first two checks of a member that has not joined yet.
const initialCheckInterval = 100 * time.Millisecond

// awaitHealthy blocks until the health check succeeds. If starting is set, the checks begin at a short
// interval that doubles up to m.Every, and failures are not reported until then.
func (m *Member) awaitHealthy(ctx context.Context, starting bool) error {
	pause, warned := m.healthCheckInterval(), false
	if starting {
		pause = min(initialCheckInterval, m.healthCheckInterval())
	}

	for m.Health != nil {
		err := m.Health(ctx)
		if err == nil {
			break
		}

		if pause == m.healthCheckInterval() && !warned && ctx.Err() == nil {
			m.notify("%s is not healthy, and not in the group: %v", m.id(), err)
			warned = true
		}

		if !await.Sleep(ctx, pause) {
			return context.Cause(ctx)
		}
		pause = min(2*pause, m.healthCheckInterval())
	}
	return nil
}

// join creates the member's znode. If another member has that name, join waits until that member
// has left, or fails if m.Unique is set. It always waits for a znode of the member's own lost session.
func (m *Member) join(ctx context.Context, c *ops.Conn, node string, own *owned.Node) error {
	errTaken := errtext.New(recipes.ErrBusy, "the group already has a member named %s", m.id())
	warn := sync.OnceFunc(func() { m.notify("there is a member %s already; this one joins when it has gone", m.id()) })

	if !own.TryReserve() { // the other member uses the same Conn
		if m.Unique {
			return errTaken
		}
		warn()
		if err := own.Reserve(ctx); err != nil {
			return err
		}
	}

	return reread.Until(ctx, false, func(ctx context.Context, _ ops.Event) (bool, <-chan ops.Event, error) {
		_, err := c.Recipe(ops.Parent(node)).Create(ctx, node, m.Data, ops.CreateOptions{Ephemeral: true, Parents: true})
		own.Record(err)
		if !errors.Is(err, ops.ErrNodeExists) {
			return err == nil, nil, err
		}

		_, stat, gone, err := c.GetW(ctx, node)
		switch {
		case errors.Is(err, ops.ErrNoNode):
			return false, nil, nil
		case err != nil:
			return false, nil, err
		case stat.EphemeralOwner == c.SessionID():
			own.Record(nil)
			return true, nil, nil // created by an earlier request whose reply was lost
		case stat.EphemeralOwner == 0:
			return false, nil, &ops.Error{Op: "join", Path: node, Err: errPersistentZnode}
		case m.hasLost(stat.EphemeralOwner):
			m.notify("the lost session of %s is still in the group; joining again when it has expired", m.id())
		case m.Unique:
			return false, nil, errTaken
		default:
			warn()
		}
		return false, gone, nil
	})
}

// monitor blocks until another client deletes the member's znode or the health check fails. After a failed
// check, it deletes the znode itself.
func (m *Member) monitor(ctx context.Context, c *ops.Conn, node string, own *owned.Node) error {
	for {
		_, stat, change, err := c.GetW(ctx, node)
		if errors.Is(err, ops.ErrNoNode) || (err == nil && stat.EphemeralOwner != c.SessionID()) {
			m.notify("another client has deleted the znode of %s; joining again", m.id())
			own.Free()
			return nil
		}
		if err != nil {
			return err
		}

		if healthy, err := m.watchWhileHealthy(ctx, change); err != nil {
			return err
		} else if !healthy {
			return own.Delete(ctx)
		}
	}
}

// watchWhileHealthy runs the periodic health check until the watch fires or a check fails.
func (m *Member) watchWhileHealthy(ctx context.Context, change <-chan ops.Event) (healthy bool, err error) {
	var tick <-chan time.Time
	if m.Health != nil {
		t := time.NewTicker(m.healthCheckInterval())
		defer t.Stop()
		tick = t.C
	}

	for {
		select {
		case ev := <-change:
			return true, ev.Err
		case <-ctx.Done():
			return true, context.Cause(ctx)
		case <-tick:
			if m.Health(ctx) != nil && ctx.Err() == nil {
				return false, nil // awaitHealthy notifies the user
			}
		}
	}
}
