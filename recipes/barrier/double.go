package barrier

import (
	"context"
	"errors"
	"slices"

	"github.com/zooctl/zooctl/internal/recipelayout"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire"
	"github.com/zooctl/zooctl/recipes"
)

// Member is a process in a double barrier.
type Member struct {
	c    *ops.Conn
	path string
	n    int
	node string

	peers *peers // nil unless the member halts: see EnterHalting
}

// Enter returns when n processes have entered the double barrier at path. If a round has started
// already, Enter waits until its last member has left, and this process counts for the next round.
//
// If ctx ends before, this process is not counted, and the error is the cause of ctx. If the session
// is lost, Enter can be called again with another one.
func Enter(ctx context.Context, c *ops.Conn, path string, n int) (*Member, error) {
	return enter(ctx, &Member{c: c, path: path, n: n})
}

func enter(ctx context.Context, m *Member) (*Member, error) {
	if err := checkSize(m.path, m.n); err != nil {
		return nil, err
	}
	for {
		err := m.awaitEnd(ctx)
		if err == nil {
			err = m.create(ctx)
		}
		in := false
		if err == nil {
			in, err = m.awaitOpening(ctx)
		}
		if in {
			return m, nil
		}
		m.withdraw()
		if err != nil {
			return nil, err
		}
	}
}

func (m *Member) readyPath() string { return ops.Join(m.path, recipelayout.BarrierReady) }

// awaitEnd returns when no round has started. It deletes the ready znode of a round whose members
// have crashed: with it, Curator and kazoo would let in the next process at once.
func (m *Member) awaitEnd(ctx context.Context) error {
	running := false
	err := recipes.Await(ctx, false, func(ctx context.Context, _ ops.Event) (bool, <-chan ops.Event, error) {
		_, started, err := m.c.Exists(ctx, m.readyPath())
		if err != nil || !started {
			return err == nil, nil, err
		}
		names, _, change, err := m.c.ChildrenW(ctx, m.path)
		if errors.Is(err, ops.ErrNoNode) || (err == nil && !slices.Contains(names, recipelayout.BarrierReady)) {
			return true, nil, nil // the round has just ended; these members wait for the next
		}
		if err != nil || len(members(names)) > 0 {
			running = err == nil
			return false, change, err
		}
		err = m.c.Delete(ctx, m.readyPath(), ops.Any)
		return err == nil || errors.Is(err, ops.ErrNoNode), nil, err
	})
	if running && errors.Is(err, recipes.ErrWaited) {
		return recipes.WithText(recipes.ErrWaited, "a round of others is under way")
	}
	return err
}

// create creates the znode of the member. No other process uses its name, so a request of unknown
// outcome can be repeated.
func (m *Member) create(ctx context.Context) error {
	m.node = ops.Join(m.path, recipes.NewID())
	for {
		_, err := m.c.Recipe(m.path).Create(ctx, m.node, m.data(), ops.CreateOptions{Ephemeral: true, Parents: true})
		switch {
		case err == nil, errors.Is(err, ops.ErrNodeExists):
			return nil
		case ctx.Err() != nil:
			return context.Cause(ctx)
		case !recipes.Again(ctx, err):
			return err
		}
	}
}

// awaitOpening returns when the barrier opens. in is false if it had opened before the member's znode
// was created, or if that znode was deleted.
func (m *Member) awaitOpening(ctx context.Context) (in bool, err error) {
	err = recipes.Await(ctx, false, func(ctx context.Context, last ops.Event) (bool, <-chan ops.Event, error) {
		if last.Type == "created" {
			in = true // after the watch was set, and so after the member's znode was created
			return true, nil, nil
		}
		open, there, change, err := m.c.ExistsW(ctx, m.readyPath())
		if err != nil {
			return false, nil, err
		}
		if there {
			own, ok, err := m.c.Exists(ctx, m.node)
			in = ok && own.Czxid < open.Czxid
			return err == nil, nil, err
		}
		stat, err := m.c.Stat(ctx, m.path)
		if errors.Is(err, ops.ErrNoNode) {
			return true, nil, nil // the whole barrier was deleted
		}
		if err == nil && int(stat.NumChildren) >= m.n {
			change, err = m.open(ctx, change)
		}
		return false, change, err
	})
	return in, err
}

// open opens the barrier if it has n members at that moment. It returns change if the member has to
// wait for it, and nil if the state has to be read again. The member that opens the barrier learns
// of the opening from change, as the others do.
func (m *Member) open(ctx context.Context, change <-chan ops.Event) (<-chan ops.Event, error) {
	names, _, err := m.c.Children(ctx, m.path)
	if err != nil {
		return nil, err
	}
	all := members(names)
	if len(all) < m.n {
		return change, nil
	}
	_, err = m.c.Recipe(m.path).Multi(ctx, ifPresent(m.path, all[:m.n], ops.CreateOp(m.readyPath(), nil, ops.CreateOptions{})))
	if isConflict(err) {
		return nil, nil // a member has left; there may still be n without it
	}
	return change, err
}

// members returns the names of the members, in the order in which they leave.
func members(names []string) []string {
	all := slices.DeleteFunc(slices.Clone(names), func(name string) bool { return name == recipelayout.BarrierReady })
	slices.Sort(all)
	return all
}

// withdraw deletes the znode of a member that was not let in, or closes the session if that fails, so
// that other processes do not count it.
func (m *Member) withdraw() {
	if m.node == "" || m.c.Err() != nil {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), m.c.SessionTimeout())
	defer cancel()
	if m.c.DeleteSurely(ctx, m.node) != nil {
		_ = m.c.Close()
	}
	m.node = ""
}

// Leave returns when all members of the round have left. It does not wait for members of the next
// round. If ctx ends before, this member has left nevertheless, and the error is the cause of ctx.
func (m *Member) Leave(ctx context.Context) error {
	err := m.leave(ctx)
	if err != nil && m.c.Err() == nil {
		m.withdraw()
	}
	if err != nil && ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return err
}

func (m *Member) leave(ctx context.Context) error {
	var round []string
	opened := int64(-1)
	return recipes.Await(ctx, false, func(ctx context.Context, _ ops.Event) (bool, <-chan ops.Event, error) {
		if opened < 0 {
			stat, _, err := m.c.Exists(ctx, m.readyPath())
			if err != nil {
				return false, nil, err
			}
			opened = stat.Czxid
		}
		names, _, err := m.c.Children(ctx, m.path)
		if err != nil && !errors.Is(err, ops.ErrNoNode) {
			return false, nil, err
		}
		rest := members(names)
		if round == nil {
			round = rest
		}
		rest = slices.DeleteFunc(rest, func(name string) bool { return !slices.Contains(round, name) })
		return m.leaveStep(ctx, rest, opened)
	})
}

// leaveStep does the next step of leaving. The member with the lowest name waits for all others and then
// deletes its znode together with ready; the others delete theirs and wait for it.
func (m *Member) leaveStep(ctx context.Context, rest []string, opened int64) (left bool, change <-chan ops.Event, err error) {
	own := slices.Index(rest, ops.Base(m.node))
	switch {
	case len(rest) == 0:
		return m.removeReady(ctx, opened)
	case len(rest) == 1 && own == 0:
		_, err := m.c.Multi(ctx, []wire.MultiOp{ops.DeleteOp(m.node, ops.Any), ops.DeleteOp(m.readyPath(), ops.Any)})
		if errors.Is(err, ops.ErrNoNode) { // a kazoo member has deleted ready
			return false, nil, m.c.DeleteSurely(ctx, m.node)
		}
		return err == nil, nil, err
	case own == 0:
		return m.awaitDeletion(ctx, rest[len(rest)-1])
	case own > 0:
		if err := m.c.DeleteSurely(ctx, m.node); err != nil {
			return false, nil, err
		}
	}
	return m.awaitDeletion(ctx, rest[0])
}

// awaitDeletion watches the znode of another member.
func (m *Member) awaitDeletion(ctx context.Context, name string) (bool, <-chan ops.Event, error) {
	_, _, change, err := m.c.GetW(ctx, ops.Join(m.path, name))
	if errors.Is(err, ops.ErrNoNode) {
		return false, nil, nil
	}
	return false, change, err
}

// removeReady deletes the ready znode of a round whose last member has crashed.
func (m *Member) removeReady(ctx context.Context, opened int64) (bool, <-chan ops.Event, error) {
	stat, there, err := m.c.Exists(ctx, m.readyPath())
	if err != nil || !there || stat.Czxid != opened {
		return err == nil, nil, err
	}
	err = m.c.Delete(ctx, m.readyPath(), ops.Any)
	if errors.Is(err, ops.ErrNoNode) {
		err = nil
	}
	return err == nil, nil, err
}
