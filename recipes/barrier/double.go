package barrier

import (
	"context"
	"errors"
	"slices"

	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/zk/cleanup"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/internal/zk/session"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/internal/reread"
)

// Member is a process in a double barrier. Each member has an ephemeral znode under the barrier's path. A
// further child named "ready" exists while the barrier is open. The members that are admitted together form a
// round.
type Member struct {
	conn *ops.Conn
	path string
	n    int // the barrier size
	id   string
	node string // path of the member's znode; "" if it cannot exist

	openedZxid   int64 // zxid of the transaction that opened the member's round
	admittedZxid int64 // members whose czxid is at most this value belong to the round

	peers      *haltingPeers // nil unless Options.Halt is set
	namedRound bool          // see Options.NamedRound
}

// Options configure a member of a double barrier.
type Options struct {
	ID string // processes with the same ID count once, so that a restarted one takes the place of the dead one

	// Halt makes the member fail fast. If any member's command fails, or another halting member crashes,
	// [Member.Run] terminates its own command and fails with [recipes.ErrHalted].
	Halt bool

	// NamedRound declares that the barrier's path is one of several rounds under a common parent, such as
	// /phases/map. A new round then inherits the parent's ACL, if that ACL restricts who can create rounds and
	// lets those clients use them.
	NamedRound bool
}

// Enter blocks until n processes have entered the double barrier at path. The first n form a round. Later
// arrivals wait until the round's last member has left, and count towards the next round. If one of the
// waiting processes uses another library, the round includes all waiting processes.
//
// If ctx is done first, this process is not counted, and the error is the cause of ctx. If the session is
// lost, Enter can be called again with a new session on the same servers, and the caller still counts once. If a round
// has opened meanwhile and still counts the lost session, the error is [runner.ErrNoLease]. The error is [ErrOther] if
// other processes at the path use a different n.
func Enter(ctx context.Context, c *ops.Conn, path string, n int) (*Member, error) {
	return EnterWith(ctx, c, path, n, Options{})
}

// EnterWith is [Enter] with options.
func EnterWith(ctx context.Context, c *ops.Conn, path string, n int, opts Options) (_ *Member, err error) {
	m := &Member{conn: c, path: path, n: n, id: opts.ID, namedRound: opts.NamedRound}
	if opts.Halt {
		m.peers = &haltingPeers{}
	}
	if err := checkSize(m.path, m.n); err != nil {
		return nil, err
	}

	unmark := session.MarkBlocking(c)
	defer unmark() // an admitted member cannot rejoin its round, so stepping aside would make it fail

	record := beginWait(c, path, role{n: n, id: opts.ID, halts: opts.Halt})
	defer func() { record.end(err) }()

	for {
		err := m.checkMissedRound(ctx, record)
		if err == nil {
			err = record.deleteOrphans(ctx, c, path)
		}
		if err == nil {
			err = m.awaitPreviousRound(ctx)
		}
		if err == nil {
			err = m.create(ctx, record)
		}

		isAdmitted := false
		if err == nil {
			isAdmitted, err = m.awaitOpening(ctx)
		}
		if isAdmitted {
			return m, nil
		}

		m.withdraw(ctx)
		if err != nil {
			return nil, err
		}
		if errors.Is(c.Err(), ops.ErrClosed) { // closed by withdraw; the caller can continue with a new session
			return nil, errtext.New(ops.ErrSessionExpired, "the session was closed because no server responded")
		}
	}
}

func (m *Member) readyPath() string { return ops.Join(m.path, recipelayout.BarrierReady) }

// awaitPreviousRound blocks until no round is in progress. If all members of a round have crashed, it deletes
// the leftover ready znode, which would make Curator and kazoo admit the next process immediately.
func (m *Member) awaitPreviousRound(ctx context.Context) error {
	running := false
	err := reread.Until(ctx, false, func(ctx context.Context, _ ops.Event) (bool, <-chan ops.Event, error) {
		_, started, err := m.conn.Exists(ctx, m.readyPath())
		if err != nil || !started {
			return err == nil, nil, err
		}

		names, parent, change, err := m.conn.ChildrenW(ctx, m.path)
		if errors.Is(err, ops.ErrNoNode) || (err == nil && !slices.Contains(names, recipelayout.BarrierReady)) {
			return true, nil, nil // the round has just finished; any listed members are waiting for the next round
		}

		inUse := false
		if err == nil {
			inUse, err = m.isReadyInUse(ctx, names)
		}
		if err != nil || inUse {
			running = err == nil
			return false, change, err
		}

		return false, nil, m.deleteReady(ctx, parent)
	})

	if running && errors.Is(err, recipes.ErrWaitTimeout) {
		return errtext.New(recipes.ErrWaitTimeout, "an earlier group of processes is still using the barrier")
	}
	return err
}

// isReadyInUse reports whether the ready znode belongs to a running round or to an application, instead of being a
// leftover. A waiting process calls it after every change of the barrier's children, so it reads as few as it can.
func (m *Member) isReadyInUse(ctx context.Context, children []string) (bool, error) {
	names := memberNames(children)
	if len(names) == 0 {
		return false, nil
	}
	if slices.ContainsFunc(names, recipelayout.IsUUID) {
		return true, nil
	}

	// None of the children has a UUID name, so each must be read to tell whether it is a participant.
	// Finding one participant is enough, so check the first child before all the others.
	for _, some := range [][]string{names[:1], names[1:]} {
		if found, err := m.participants(ctx, some); err != nil || len(found) > 0 {
			return err == nil, err
		}
	}

	// The other children suggest that the path is an application's. A round leaves a persistent znode without
	// children, which is empty if the round included another library.
	data, stat, err := m.conn.Get(ctx, m.readyPath())
	if errors.Is(err, ops.ErrNoNode) {
		return false, nil
	}
	hasForeignValue := len(data) > 0 && !recipelayout.IsReadyValue(data)
	return hasForeignValue || stat.EphemeralOwner != 0 || stat.NumChildren > 0, err
}

// create creates the member's znode. The name is unique, so a request with an unknown outcome is safe to
// retry.
func (m *Member) create(ctx context.Context, record *waitRecord) error {
	name := recipelayout.NewBarrierGUID(m.n, m.id)
	for isHaltingName(name) { // the prefix is reserved for halting members
		name = recipelayout.NewBarrierGUID(m.n, m.id)
	}
	if m.isHalting() {
		name = supervisorPrefix + name[len(supervisorPrefix):]
	}

	node := ops.Join(m.path, record.beforeCreate(name))
	for {
		_, err := m.conn.Recipe(m.path).Create(ctx, node, m.nodeData(), ops.CreateOptions{Ephemeral: true})
		if err == nil || errors.Is(err, ops.ErrOutcomeUnknown) || errors.Is(err, ops.ErrNodeExists) {
			m.node = node
		}

		if errors.Is(err, ops.ErrNoNode) {
			if err = createBarrier(ctx, m.conn, m.path, nil, m.namedRound); err == nil {
				continue
			}
		}
		switch {
		case err == nil, errors.Is(err, ops.ErrNodeExists):
			record.created()
			return nil
		case ctx.Err() != nil:
			return context.Cause(ctx)
		case !reread.ShouldRetry(ctx, err):
			return err
		}
	}
}

// memberNames returns the barrier's children without the ready znode and a placeholder, sorted by name.
func memberNames(names []string) []string {
	all := slices.DeleteFunc(slices.Clone(names), func(name string) bool { return name == recipelayout.BarrierReady })
	all = recipelayout.WithoutPlaceholders(all)
	slices.Sort(all)
	return all
}

// participants is like memberNames, but omits the children that are not processes, such as named rounds and
// counters. zooctl, Curator and kazoo name their members with UUIDs. A child with another name costs a read, and
// counts if it is ephemeral or unreadable.
func (m *Member) participants(ctx context.Context, children []string) ([]string, error) {
	var names, otherPaths []string
	for _, name := range memberNames(children) {
		if recipelayout.IsUUID(name) {
			names = append(names, name)
		} else {
			otherPaths = append(otherPaths, ops.Join(m.path, name))
		}
	}
	if len(otherPaths) == 0 {
		return names, nil
	}

	found, err := m.conn.ReadAll(ctx, otherPaths, ops.Want{Stat: true})
	if err != nil {
		return nil, err
	}
	for i, f := range found {
		isUnreadable := f.Err != nil && !errors.Is(f.Err, ops.ErrNoNode)
		if f.Stat.EphemeralOwner != 0 || isUnreadable {
			names = append(names, ops.Base(otherPaths[i]))
		}
	}

	slices.Sort(names)
	return names, nil
}

// withdraw deletes the member's znode without waiting for the other members, so that they stop counting it.
// If the deletion fails, it closes the session.
func (m *Member) withdraw(ctx context.Context) {
	if m.node == "" || m.conn.Err() != nil {
		return
	}
	_ = cleanup.Run(m.conn, cleanup.ExitOf(ctx), m.path, func(ctx context.Context) error { return m.conn.DeleteSurely(ctx, m.node) })
	m.node = ""
}

// Leave leaves the barrier and blocks until all members of the round have left. It does not wait for members
// of the next round. If ctx is done first, the member still leaves, and the error is the cause of ctx. A
// lost fence does not prevent the member from leaving either.
func (m *Member) Leave(ctx context.Context) error {
	err := m.leave(session.WithoutFence(ctx))
	if err != nil && m.conn.Err() == nil {
		m.withdraw(ctx)
	}
	if err != nil && ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return err
}

func (m *Member) leave(ctx context.Context) error {
	var round []string
	return reread.Until(ctx, false, func(ctx context.Context, _ ops.Event) (bool, <-chan ops.Event, error) {
		names, parent, err := m.conn.Children(ctx, m.path)
		if err != nil && !errors.Is(err, ops.ErrNoNode) {
			return false, nil, err
		}

		if round == nil {
			if round, err = m.participants(ctx, names); err != nil {
				return false, nil, err
			}
		}
		remaining := slices.DeleteFunc(memberNames(names), func(name string) bool { return !slices.Contains(round, name) })
		if len(remaining) == 0 {
			err := m.deleteOwnRoundReady(ctx, parent)
			return err == nil, nil, err
		}

		next, err := m.leaveStep(ctx, remaining)
		if next == "" || err != nil {
			return err == nil, nil, err
		}

		_, stat, change, err := m.conn.GetW(ctx, ops.Join(m.path, next))
		// Skip a member that has left, or that belongs to the next round.
		if errors.Is(err, ops.ErrNoNode) || (stat.Czxid > m.openedZxid && !recipelayout.Arrival{Name: next}.IsForeign()) {
			round = slices.DeleteFunc(round, func(name string) bool { return name == next })
			return false, nil, nil
		}
		return false, change, err
	})
}

// leaveStep performs one step of the exit protocol. remaining lists the round's remaining members, sorted by
// name. It returns the member to wait for, or "" if all have left.
//
// The member with the lowest name waits for all others, and then deletes its own znode and the ready znode.
// Every other member deletes its own znode and waits for the lowest member.
func (m *Member) leaveStep(ctx context.Context, remaining []string) (next string, err error) {
	own := slices.Index(remaining, ops.Base(m.node))
	switch {
	case len(remaining) == 1 && own == 0:
		_, err := m.conn.Multi(ctx, []wire.MultiOp{ops.DeleteOp(m.node, ops.Any), ops.DeleteOp(m.readyPath(), ops.Any)})
		if errors.Is(err, ops.ErrNoNode) { // a kazoo member has already deleted the ready znode
			err = m.conn.DeleteSurely(ctx, m.node)
		}
		if err == nil {
			m.node = ""
		}
		return "", err
	case own == 0:
		return remaining[len(remaining)-1], nil
	case own > 0:
		err = m.conn.DeleteSurely(ctx, m.node)
		if err == nil {
			m.node = ""
		}
	}
	return remaining[0], err
}

// deleteOwnRoundReady deletes the ready znode if it still belongs to this member's round. The znode is left
// over if the round's last member crashed.
func (m *Member) deleteOwnRoundReady(ctx context.Context, parent ops.Stat) error {
	stat, exists, err := m.conn.Exists(ctx, m.readyPath())
	if err != nil || !exists || stat.Czxid != m.openedZxid {
		return err
	}
	return m.deleteReady(ctx, parent)
}
