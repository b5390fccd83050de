package barrier

import (
	"cmp"
	"context"
	"errors"
	"math"
	"slices"
	"strings"
	"sync"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/zk/cleanup"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/internal/reread"
)

// ErrUnprepared means that the path of a [Meeting] is an existing znode without data. It matches [ErrOther].
var ErrUnprepared = errtext.New(ErrOther, "cannot use an existing empty znode as a barrier, because another application may be using it")

// Meeting is one process's handle on a cyclic barrier of size n. The first n processes to join continue
// together, and later arrivals start the next round, so a path can be reused for many rounds.
// Give each phase of a job its own path, because a restarted process would otherwise be counted for a phase
// that it has not reached.
//
// Every process creates an ephemeral sequential znode under the path. The parent's data holds n and the
// sequence number of the last admitted process. A Meeting is not safe for concurrent use.
type Meeting struct {
	// ID, if set, makes processes with the same ID count once, so that a restarted one takes the place of the
	// dead one.
	ID string
	// NamedRound has the same meaning as in [Options].
	NamedRound bool

	path string
	n    int

	record *waitRecord // of the latest call of Join

	guid                  string // unique ID embedded in the name of this process's znode
	node                  string // path of this process's znode; "" if it is not known to exist
	sequence              int64  // sequence number of this process's znode; -1 if it has none
	parentCzxid           int64  // czxid of the barrier's znode, to detect that it was recreated
	lastAdmittedAtArrival int64  // the last admitted sequence number when this process arrived
	versionAtArrival      int32  // the parent's version when this process arrived
	unackedSession        int64  // ID of the session whose create request got no reply, or 0
}

// NewMeeting returns a meeting of n processes at path.
func NewMeeting(path string, n int) *Meeting { return &Meeting{path: path, n: n, sequence: -1} }

// Join blocks until n processes have joined. After a success, the next call joins the next round. If the session
// is lost during the wait, Join can be called again with a new session; it then checks whether this process was
// already admitted. The process still counts once.
//
// The znode of each successful call lives as long as the session of c, and every round lists the znodes of the
// earlier rounds, so the traffic per round grows. A program that joins many rounds should therefore replace its
// session now and then.
//
// If ctx is done before n have joined, this process is not counted, and the error is the cause of ctx. The
// error is [ErrOther] if other processes at the path use a different n, and [ops.ErrOutcomeUnknown] if Join
// cannot determine whether this process was counted.
func (m *Meeting) Join(ctx context.Context, c *ops.Conn) error {
	if err := checkSize(m.path, m.n); err != nil {
		return err
	}

	if m.record != nil && !m.record.reclaim() { // the znode with the old GUID is another Meeting's
		m.guid = recipelayout.NewBarrierGUID(m.n, m.ID)
	}

	m.record = beginWait(c, m.path, role{n: m.n, id: m.ID})
	err := m.joinOrWithdraw(ctx, c)
	m.record.end(err)
	if err != nil {
		return err
	}

	// Forget the admission, which would otherwise let the next call pass alone.
	m.node = ""
	m.sequence = -1
	m.unackedSession = 0
	return nil
}

func (m *Meeting) joinOrWithdraw(ctx context.Context, c *ops.Conn) error {
	err := m.join(ctx, c)
	if err == nil || c.Err() != nil {
		return err
	}

	if ctx.Err() != nil {
		err = context.Cause(ctx)
	}

	switch admitted, unknown := m.withdraw(ctx, c); {
	case admitted:
		return nil // the round opened before this process could give up
	case errors.Is(unknown, errMayBeCounted):
		return unknown
	case unknown != nil:
		return errtext.New(ops.ErrOutcomeUnknown, "%v; no server confirmed that this process left the barrier, so the process may still be counted as waiting", err)
	}
	return err
}

func (m *Meeting) join(ctx context.Context, c *ops.Conn) error {
	var deleted <-chan ops.Event // watch on this process's znode; nil while the znode is not known to exist
	for {
		// Delete the orphans before reading the state, which then shows whether a round has admitted one of them.
		err := m.watchNode(ctx, c, &deleted)
		if err == nil && deleted == nil {
			err = m.record.deleteOrphans(ctx, c, m.path)
		}
		if err == nil {
			var admitted bool
			var change <-chan ops.Event
			admitted, change, err = m.readState(ctx, c, deleted)
			if admitted {
				return nil
			}
			if err == nil && change != nil {
				_, err = waitForEither(ctx, &deleted, change)
			}
		}
		if err != nil && (errors.Is(err, errMayBeCounted) || !reread.ShouldRetry(ctx, err)) {
			return err
		}
	}
}

// watchNode sets *deleted to a watch on this process's znode, unless the watch is already set or the current
// session owns no such znode. It deletes the znode of an earlier session, which may have used other addresses.
func (m *Meeting) watchNode(ctx context.Context, c *ops.Conn, deleted *<-chan ops.Event) error {
	if err := m.findUnacknowledged(ctx, c); err != nil || *deleted != nil || m.node == "" {
		return err
	}

	_, stat, ch, err := c.GetW(ctx, m.node)
	switch {
	case errors.Is(err, ops.ErrNoNode):
		return nil
	case err != nil:
		return err
	case stat.EphemeralOwner != c.SessionID():
		return deleteOrOutwait(ctx, c, m.node)
	}

	*deleted = ch
	return nil
}

// waitForEither waits for an event on either channel. If the event came from *deleted, it sets *deleted to
// nil.
func waitForEither(ctx context.Context, deleted *<-chan ops.Event, change <-chan ops.Event) (ops.Event, error) {
	if reason := await.WouldBlockError(ctx); reason != nil && len(*deleted)+len(change) == 0 {
		return ops.Event{}, reason
	}
	select {
	case ev := <-*deleted:
		*deleted = nil
		return ev, ev.Err
	case ev := <-change:
		return ev, ev.Err
	case <-ctx.Done():
		return ops.Event{}, context.Cause(ctx)
	}
}

// readState reads the meeting's state and reports whether this process has been admitted. It opens the round
// if n processes are waiting. Otherwise it returns a watch to wait on, or nil if the state must be reread.
// deleted is the watch on this process's znode, or nil if the znode is not known to exist.
func (m *Meeting) readState(ctx context.Context, c *ops.Conn, deleted <-chan ops.Event) (admitted bool, change <-chan ops.Event, err error) {
	recipe := c.Recipe(m.path)
	var acl sync.WaitGroup
	if deleted == nil { // about to create the znode, so prefetch the ACL
		acl.Go(func() { recipe.Prepare(ctx) })
	}
	data, stat, change, err := c.GetW(ctx, m.path)
	acl.Wait()

	if errors.Is(err, ops.ErrNoNode) && len(deleted) == 0 {
		return false, nil, createBarrier(ctx, c, m.path, recipelayout.FormatMeeting(m.n, -1), m.NamedRound)
	}
	// This process's znode may have been deleted before the read. Return a channel that never fires, so that the caller
	// handles that event.
	if len(deleted) > 0 {
		return false, make(chan ops.Event), nil
	}
	if err != nil {
		return false, nil, err
	}

	n, last, err := parseState(m.path, data)
	if err != nil {
		return false, nil, err
	}
	if last >= nextSequence(stat) {
		return false, nil, m.rewind(ctx, c, n, stat)
	}

	if deleted == nil {
		admitted, err = m.arrive(ctx, recipe, n, last, stat)
		return admitted, nil, err
	}

	m.parentCzxid = stat.Czxid
	if m.sequence > last && (n != m.n || int(stat.NumChildren) >= m.n) {
		return m.tryOpen(ctx, recipe, n, last, stat.Version, change)
	}
	return m.sequence <= last, change, err
}

var errMayBeCounted = errtext.New(ops.ErrOutcomeUnknown, "cannot tell whether this process passed the barrier: the session ended before the servers confirmed the arrival of this process")

// arrive creates this process's znode, unless an earlier znode of the process was already admitted. If the
// new znode completes a round, arrive opens the round. n is the stored barrier size, and last is the highest
// sequence number admitted so far.
func (m *Meeting) arrive(ctx context.Context, recipe *ops.Recipe, n int, last int64, parent ops.Stat) (admitted bool, err error) {
	c := recipe.Conn
	switch {
	case parent.Czxid != m.parentCzxid:
	case m.unackedSession != 0 && m.unackedSession != c.SessionID() && last > m.lastAdmittedAtArrival:
		m.unackedSession = 0
		return false, errMayBeCounted
	case m.sequence >= 0 && m.sequence <= last:
		admitted, err := m.wasCounted(ctx, c, n, last, parent.Version)
		if errors.Is(err, errMayBeCounted) {
			m.node = "" // there is nothing to withdraw
		}
		if admitted || err != nil {
			return admitted, err
		}
	}

	current := c.SessionID()
	if n != m.n && parent.NumChildren > 0 { // a new znode could wrongly complete a round of a different size
		waiting, err := m.readWaiters(ctx, c, last)
		if err != nil {
			return false, err
		}
		if len(recipelayout.CountableArrivals(waiting, n)) > 0 {
			return false, errSizeMismatch(m.path, n, m.n)
		}
	}

	// Reuse the GUID if an earlier request got no reply. That request may still be applied and must not count twice.
	if m.unackedSession == 0 {
		m.guid = recipelayout.NewBarrierGUID(m.n, m.ID)
	}
	m.guid = m.record.beforeCreate(m.guid)

	m.node = ""
	m.sequence = -1
	m.parentCzxid = parent.Czxid
	m.unackedSession = 0
	m.lastAdmittedAtArrival, m.versionAtArrival = last, parent.Version

	create := ops.CreateOp(ops.Join(m.path, m.guid+"-"), []byte(displayName(m.ID)), ops.CreateOptions{Ephemeral: true, Sequential: true})
	var lists []string
	// Listing costs O(n), so do it only if this arrival may complete the round.
	if n == m.n && int(parent.NumChildren)+1 >= n {
		lists = []string{m.path}
	}

	created, found, err := recipe.CreateThenRead(ctx, []wire.MultiOp{create}, lists, nil)
	switch {
	case err == nil:
		if err := m.setNode(created[0].Path); err != nil || len(found) == 0 {
			return false, err
		}
		if now := found[0].Stat; now.Czxid != parent.Czxid || now.Version != parent.Version {
			return false, nil
		}
		return m.openIfComplete(ctx, recipe, recipelayout.MeetingWaiters(found[0].Children, last), last, parent.Version)
	case errors.Is(err, ops.ErrOutcomeUnknown):
		m.unackedSession = current
	case errors.Is(err, ops.ErrNoNode):
		return false, nil
	}
	return false, err
}

// findUnacknowledged looks for the znode of a create request whose answer was lost.
func (m *Meeting) findUnacknowledged(ctx context.Context, c *ops.Conn) error {
	if m.unackedSession == 0 {
		return nil
	}

	names, err := c.FreshChildren(ctx, m.path)
	if err != nil && !errors.Is(err, ops.ErrNoNode) {
		return err
	}

	slices.Sort(names) // if a retry created a duplicate, use the lower sequence number
	for _, name := range names {
		if strings.HasPrefix(name, m.guid) {
			return m.setNode(ops.Join(m.path, name))
		}
	}
	return nil
}

func (m *Meeting) setNode(node string) error {
	m.node, m.unackedSession = node, 0
	m.record.created()

	number, ok := recipelayout.ParseMeetingSequence(ops.Base(node))
	if !ok || number == math.MaxInt32 { // once the counter is exhausted, Apache ZooKeeper keeps assigning MaxInt32
		return pathConflictError(m.path, "the sequence numbers under this path are used up; delete it while no process waits")
	}
	m.sequence = number
	return nil
}

// tryOpen admits the first n processes if enough are waiting, and reports whether this process is among them. It
// returns change if the caller should wait on it, or nil if the state must be reread.
func (m *Meeting) tryOpen(ctx context.Context, c *ops.Recipe, n int, last int64, version int32, change <-chan ops.Event) (bool, <-chan ops.Event, error) {
	waiting, err := m.readWaiters(ctx, c.Conn, last)
	if err != nil {
		return false, nil, err
	}

	switch round := recipelayout.CountableArrivals(waiting, n); {
	case n != m.n && len(round) > 0:
		return false, nil, errSizeMismatch(m.path, n, m.n)
	case n != m.n: // no process is waiting with the stored barrier size, so replace it
		if _, err = c.Set(ctx, m.path, recipelayout.FormatMeeting(m.n, last), version); isConflict(err) {
			err = nil
		}
		return false, nil, err
	case len(round) < n:
		return false, change, nil // too few of the children count; some may belong to an earlier round
	}

	admitted, err := m.openIfComplete(ctx, c, waiting, last, version)
	return admitted, nil, err
}

// openIfComplete opens a round if enough processes are waiting, unless the parent has changed or one of the
// processes has left. It reports whether it admitted this process.
func (m *Meeting) openIfComplete(ctx context.Context, c *ops.Recipe, waiting []recipelayout.Arrival, last int64, version int32) (admitted bool, err error) {
	round := recipelayout.CountableArrivals(waiting, m.n)
	if len(round) < m.n {
		return false, nil
	}
	round = round[:m.n]
	if err = m.admitRound(ctx, c, waiting, round, last, version); isConflict(err) {
		return false, nil
	}
	return err == nil && slices.ContainsFunc(round, func(a recipelayout.Arrival) bool { return a.Name == ops.Base(m.node) }), err
}

// admitRound commits the transaction that admits the processes in round. It stores the new last admitted
// sequence number and records any skipped numbers.
func (m *Meeting) admitRound(ctx context.Context, c *ops.Recipe, waiting, round []recipelayout.Arrival, last int64, version int32) error {
	txn := append(admitOps(m.path, waiting, round), ops.SetOp(m.path, recipelayout.FormatMeeting(m.n, round[m.n-1].Order), version))
	if gaps := skippedByRound(round, last); len(gaps) > 0 {
		record, err := m.recordGapsOp(ctx, c.Conn, gaps)
		if err == nil {
			_, err = c.Beside(gapRecordPath(m.path)).Multi(ctx, append(txn, record))
		}
		// Without permission to write the gap record (see missed.go), the round is opened without the record.
		if !errors.Is(err, ops.ErrNoAuth) {
			return err
		}
	}

	_, err := c.Multi(ctx, txn)
	return err
}

// withdraw deletes this process's znode and reports whether the process had already been admitted. If no
// server replies, it closes the session, so that other processes do not keep counting this one.
func (m *Meeting) withdraw(ctx context.Context, c *ops.Conn) (admitted bool, err error) {
	failed := cleanup.Run(c, cleanup.ExitOf(ctx), m.path, func(ctx context.Context) error {
		if err := m.deleteNode(ctx, c); err != nil || m.node == "" {
			return err
		}

		// The znode is gone, so a failure from here on is no reason to close the session.
		admitted, err = m.wasAdmitted(ctx, c)
		if err == nil {
			m.node, m.sequence = "", -1
		}
		return nil
	})
	return admitted, cmp.Or(err, failed)
}

// deleteNode deletes this process's znode, if it has one.
func (m *Meeting) deleteNode(ctx context.Context, c *ops.Conn) error {
	return ops.Retry(ctx, ops.Unanswered, func() error {
		if err := m.findUnacknowledged(ctx, c); err != nil || m.node == "" {
			return err
		}
		return c.DeleteSurely(ctx, m.node)
	})
}

// wasAdmitted reports whether a round admitted this process before its znode was deleted.
func (m *Meeting) wasAdmitted(ctx context.Context, c *ops.Conn) (admitted bool, err error) {
	retryable := func(err error) bool { return ops.Unanswered(err) && !errors.Is(err, errMayBeCounted) }
	err = ops.Retry(ctx, retryable, func() error {
		data, stat, err := c.Get(ctx, m.path)
		if n, last, ok := recipelayout.ParseMeeting(data); ok && stat.Czxid == m.parentCzxid && m.sequence >= 0 && m.sequence <= last && last < nextSequence(stat) {
			admitted, err = m.wasCounted(ctx, c, n, last, stat.Version)
		}
		return err
	})

	if err == nil || errors.Is(err, ops.ErrNoNode) {
		return admitted, nil
	}
	return false, err
}

// parseState returns the barrier size and the sequence number of the last admitted process.
func parseState(path string, data []byte) (n int, last int64, err error) {
	n, last, ok := recipelayout.ParseMeeting(data)
	if len(data) == 0 {
		return 0, 0, &ops.Error{Op: "barrier", Path: path, Err: ErrUnprepared}
	}
	if !ok {
		return 0, 0, pathConflictError(path, "cannot use the znode as a barrier, because it contains unrelated data; choose another path")
	}
	return n, last, nil
}

// readWaiters returns the waiting processes in arrival order. last is the highest sequence number that has
// already been admitted.
func (m *Meeting) readWaiters(ctx context.Context, c *ops.Conn, last int64) ([]recipelayout.Arrival, error) {
	names, _, err := c.Children(ctx, m.path)
	if errors.Is(err, ops.ErrNoNode) {
		return nil, nil
	}
	return recipelayout.MeetingWaiters(names, last), err
}
