package barrier

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/zooctl/zooctl/internal/nowait"
	"github.com/zooctl/zooctl/internal/recipelayout"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
)

// Meeting is one process in a barrier of n. The first n processes that join continue together;
// further ones are the first of the next round. So a path can be used for many rounds.
//
// Every process has an ephemeral sequential znode under the path. The data of the parent is n and
// the sequence number of the last process that was let through.
type Meeting struct {
	path string
	n    int

	guid    string // in the name of this process's znode only
	node    string // the path of the znode; "" if it is not known to exist
	number  int64  // the sequence number of the znode; -1 without one
	created int64  // the transaction that created the parent, once the znode was seen in it
}

// NewMeeting returns a meeting of n processes at path.
func NewMeeting(path string, n int) *Meeting { return &Meeting{path: path, n: n, number: -1} }

// Join returns when n processes have joined. The znode of this process lives as long as the session
// of c, which the caller should close soon after. If the session is lost while Join waits, Join can
// be called again with another one, and finds out whether this process was let through already.
//
// If ctx ends before n have joined, this process is not counted, and the error is the cause of ctx.
// The error is [ErrOther] if processes at the path wait for another number.
func (m *Meeting) Join(ctx context.Context, c *ops.Conn) error {
	if err := checkSize(m.path, m.n); err != nil {
		return err
	}
	err := m.join(ctx, c)
	if err == nil || c.Err() != nil {
		return err
	}
	if ctx.Err() != nil {
		err = context.Cause(ctx)
	}
	if m.withdraw(c) {
		return nil // the round opened before this process could give up
	}
	return err
}

func (m *Meeting) join(ctx context.Context, c *ops.Conn) error {
	var deleted <-chan ops.Event // of the process's znode; nil while that is not known to exist
	for {
		err := m.watchNode(ctx, c, &deleted)
		if err == nil {
			var through bool
			var change <-chan ops.Event
			through, change, err = m.readState(ctx, c, deleted != nil)
			if through {
				return nil
			}
			if err == nil && change != nil {
				err = waitForEither(ctx, &deleted, change)
			}
		}
		if err != nil && !recipes.Again(ctx, err) {
			return err
		}
	}
}

// watchNode creates the znode of this process at the first call, and watches it.
func (m *Meeting) watchNode(ctx context.Context, c *ops.Conn, deleted *<-chan ops.Event) error {
	if m.guid == "" {
		if err := m.createNode(ctx, c); err != nil {
			return err
		}
	}
	if *deleted != nil || m.node == "" {
		return nil
	}
	_, stat, ch, err := c.GetW(ctx, m.node)
	if err == nil && stat.EphemeralOwner == c.SessionID() {
		*deleted = ch
	}
	if errors.Is(err, ops.ErrNoNode) {
		return nil
	}
	return err
}

// waitForEither waits for one of two events, and sets the first channel to nil if it was that one.
func waitForEither(ctx context.Context, deleted *<-chan ops.Event, change <-chan ops.Event) error {
	if reason := nowait.Reason(ctx); reason != nil && len(*deleted)+len(change) == 0 {
		return reason
	}
	select {
	case ev := <-*deleted:
		*deleted = nil
		return ev.Err
	case ev := <-change:
		return ev.Err
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// readState reads the state of the meeting. It reports whether this process was let through, opens the
// round if n processes wait, and otherwise returns the event to wait for. exists tells whether the
// znode of this process is known to exist.
func (m *Meeting) readState(ctx context.Context, c *ops.Conn, exists bool) (through bool, change <-chan ops.Event, err error) {
	data, stat, change, err := c.GetW(ctx, m.path)
	if errors.Is(err, ops.ErrNoNode) {
		return false, nil, m.createNode(ctx, c)
	}
	if err != nil {
		return false, nil, err
	}
	n, last, err := parseState(m.path, data)
	if err != nil {
		return false, nil, err
	}
	if exists {
		m.created = stat.Czxid
	}
	switch {
	case m.number >= 0 && stat.Czxid == m.created && m.number <= last:
		return true, nil, nil
	case !exists:
		return false, nil, m.createNode(ctx, c)
	case n != m.n || int(stat.NumChildren) >= m.n:
		change, err = m.open(ctx, c, n, last, stat.Version, change)
	}
	return false, change, err
}

// createNode creates the znode of this process, or its parent if that is missing.
func (m *Meeting) createNode(ctx context.Context, c *ops.Conn) error {
	if m.guid == "" || m.node != "" {
		m.guid = recipes.NewID()
		m.node = ""
		m.number = -1
		m.created = 0
	} else if err := m.findUnacknowledged(ctx, c); err != nil || m.node != "" {
		return err // an earlier request was applied, but its answer was lost
	}
	meeting := c.Recipe(m.path)
	node, err := meeting.CreateProtected(ctx, ops.Join(m.path, m.guid+"-"), m.guid, []byte(recipes.Who()))
	if errors.Is(err, ops.ErrNoNode) {
		_, err = meeting.Create(ctx, m.path, recipelayout.FormatMeeting(m.n, -1), ops.CreateOptions{Parents: true})
		if errors.Is(err, ops.ErrNodeExists) {
			err = nil
		}
		return err
	}
	if err != nil {
		return err
	}
	return m.setNode(node)
}

// findUnacknowledged looks for the znode of a create request whose answer was lost.
func (m *Meeting) findUnacknowledged(ctx context.Context, c *ops.Conn) error {
	names, err := c.FreshChildren(ctx, m.path)
	if err != nil && !errors.Is(err, ops.ErrNoNode) {
		return err
	}
	slices.Sort(names) // if there are two, the first one counts
	for _, name := range names {
		if strings.HasPrefix(name, m.guid) {
			return m.setNode(ops.Join(m.path, name))
		}
	}
	return nil
}

func (m *Meeting) setNode(node string) error {
	m.node = node
	number, ok := recipelayout.MeetingNumber(ops.Base(node))
	if !ok {
		return errOther(m.path, "the sequence numbers under this path are used up; delete it while no process waits")
	}
	m.number = number
	return nil
}

// open lets the first n processes through if there are n. It returns change if this process has to
// wait for it, and nil if the state has to be read again.
func (m *Meeting) open(ctx context.Context, c *ops.Conn, n int, last int64, version int32, change <-chan ops.Event) (<-chan ops.Event, error) {
	names, _, err := c.Children(ctx, m.path)
	if err != nil {
		return nil, err
	}
	waiting := waiters(names, last)
	switch {
	case n != m.n && len(waiting) > 1:
		return nil, errOther(m.path, "others wait there until %d have come, not %d", n, m.n)
	case n != m.n: // no other process waits, so n can change
		_, err = c.Set(ctx, m.path, recipelayout.FormatMeeting(m.n, last), version)
	case len(waiting) < n:
		return change, nil // some of the znodes are of an earlier round
	default:
		var all []string
		for _, w := range waiting[:n] {
			all = append(all, w.name)
		}
		_, err = c.Multi(ctx, ifPresent(m.path, all, ops.SetOp(m.path, recipelayout.FormatMeeting(n, waiting[n-1].number), version)))
	}
	if isConflict(err) {
		err = nil
	}
	return nil, err
}

// withdraw deletes the znode of this process, or closes the session if that fails. It reports
// whether the process was let through before.
func (m *Meeting) withdraw(c *ops.Conn) (through bool) {
	if m.guid == "" {
		return false
	}
	ctx, cancel := context.WithTimeout(context.Background(), c.SessionTimeout())
	defer cancel()
	for m.node == "" {
		err := m.findUnacknowledged(ctx, c)
		if err == nil && m.node == "" {
			return false
		}
		if err != nil && !recipes.Again(ctx, err) {
			break
		}
	}
	if m.node == "" || c.DeleteSurely(ctx, m.node) != nil {
		_ = c.Close() // other processes must not count this one
		return false
	}
	data, stat, err := c.Get(ctx, m.path)
	if err != nil || (m.created != 0 && stat.Czxid != m.created) {
		return false
	}
	_, last, err := parseState(m.path, data)
	return err == nil && m.number <= last
}

// parseState returns n, and the sequence number of the last process that was let through.
func parseState(path string, data []byte) (n int, last int64, err error) {
	n, last, ok := recipelayout.ParseMeeting(data)
	if !ok {
		return 0, 0, errOther(path, "the path is used for something else")
	}
	return n, last, nil
}

// waiter is the znode of a process in a meeting.
type waiter struct {
	name   string
	number int64
}

// waiters returns the znodes with sequence numbers above last, in their order. If a process has two,
// because a create request was applied after its connection was lost, the first one counts.
func waiters(names []string, last int64) []waiter {
	var all []waiter
	for _, name := range names {
		if number, ok := recipelayout.MeetingNumber(name); ok && number > last {
			all = append(all, waiter{name, number})
		}
	}
	slices.SortFunc(all, func(a, b waiter) int { return cmp.Compare(a.number, b.number) })
	seen := make(map[string]bool, len(all))
	return slices.DeleteFunc(all, func(w waiter) bool {
		id := w.name[:recipelayout.GUIDLength]
		twice := seen[id]
		seen[id] = true
		return twice
	})
}
