package barrier

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/internal/reread"
)

// A double barrier is opened by creating its "ready" child. More than n members may be waiting at that
// moment, so the ready znode's data has a line that gives the highest czxid admitted to the round.
// admittedPrefix starts that line. Other libraries do not write it, and admit all members.
const admittedPrefix = recipelayout.ReadyAdmitsPrefix

// formatReady returns the data of the ready znode. verdict is the round's outcome (see halt.go). Until there
// is one, the result of formatHaltingCount takes its place. admitted is the highest czxid in the round.
func formatReady(verdict string, admitted int64) []byte {
	return fmt.Appendf(nil, "%s\n%s%d", verdict, admittedPrefix, admitted)
}

// parseReady returns the verdict, if any, and the highest czxid admitted to the round.
func parseReady(data []byte, stat ops.Stat) (verdict string, admitted int64) {
	verdict, number, _ := strings.Cut(string(data), "\n"+admittedPrefix)
	admitted, err := strconv.ParseInt(number, 10, 64)
	if err != nil {
		admitted = stat.Czxid
	}
	return verdict, admitted
}

// awaitOpening blocks until the barrier opens, and reports whether this member was admitted. It also returns
// false if the member's znode was deleted, or if a late request of an earlier session has created it.
func (m *Member) awaitOpening(ctx context.Context) (isAdmitted bool, err error) {
	var own ops.Stat
	var deleted <-chan ops.Event
	created := false // whether a watch has reported the creation of the ready znode
	for {
		var change <-chan ops.Event
		var opened bool
		if err = nil; deleted == nil {
			_, own, deleted, err = m.conn.GetW(ctx, m.node)
		}
		if err == nil && own.EphemeralOwner != m.conn.SessionID() {
			return false, nil
		}
		if err == nil {
			opened, isAdmitted, change, err = m.checkOpened(ctx, own, created)
		}

		switch {
		case errors.Is(err, ops.ErrNoNode):
			return false, nil
		case len(deleted) > 0: // the transaction that opened the barrier may have deleted this member's znode
			deleted = nil
			continue
		case opened:
			return isAdmitted, nil
		case err == nil && change != nil:
			var ev ops.Event
			ev, err = waitForEither(ctx, &deleted, change)
			created = created || ev.Type == "created"
		}

		if err != nil && !reread.ShouldRetry(ctx, err) {
			return false, cmp.Or(context.Cause(ctx), err)
		}
	}
}

// checkOpened reports whether the barrier has opened, and whether this member was admitted. If the barrier is
// still closed, it tries to open it, and returns a watch to wait on, or nil if the state must be reread.
func (m *Member) checkOpened(ctx context.Context, own ops.Stat, created bool) (opened, isAdmitted bool, change <-chan ops.Event, err error) {
	if !created {
		_, exists, change, err := m.conn.ExistsW(ctx, m.readyPath())
		if err == nil && !exists {
			change, err = m.tryOpen(ctx, change)
		}
		if err != nil || !exists {
			return false, false, change, err
		}
	}

	data, stat, err := m.conn.Get(ctx, m.readyPath())
	switch {
	case errors.Is(err, ops.ErrNoNode): // a kazoo member deletes the ready znode when it starts to leave
		m.openedZxid, m.admittedZxid = math.MaxInt64, math.MaxInt64
		return created, created, nil, nil
	case err != nil:
		return false, false, nil, err
	}

	verdict, admitted := parseReady(data, stat)
	m.openedZxid, m.admittedZxid = stat.Czxid, admitted
	if m.isHalting() && stat.Version == 0 {
		m.peers.admitted = parseHaltingCount(verdict)
	}

	// Success requires every halting member, so a halting member that finds this verdict was not in the round.
	finished := verdict == verdictSucceeded && m.isHalting()
	return true, own.Czxid <= admitted && !finished, nil, nil
}

// maxMembersForSizeCheck is the member count up to which every new arrival lists the members to check that they
// agree on n. Beyond it, only an arrival that may complete the round lists them, which avoids quadratic
// traffic.
const maxMembersForSizeCheck = 64

// tryOpen opens the barrier if n members are waiting. change is the caller's watch on the ready znode.
// tryOpen returns that watch if the caller should wait on it, or nil if the state must be reread. Even the
// member that opens the barrier waits for the watch event, as the others do.
func (m *Member) tryOpen(ctx context.Context, change <-chan ops.Event) (<-chan ops.Event, error) {
	data, parent, err := m.conn.Get(ctx, m.path)
	if count := int(parent.NumChildren); err != nil || (count < m.n && (count == 1 || count > maxMembersForSizeCheck)) {
		return change, err
	}

	all, err := m.arrivals(ctx)
	if err != nil {
		return nil, err
	}
	if n := recipelayout.DoubleBarrierSize(all); n != 0 && n != m.n {
		return nil, errSizeMismatch(m.path, n, m.n)
	}

	round := recipelayout.CountableArrivals(all, m.n)
	if len(round) < m.n {
		return change, nil
	}

	var ready []byte
	if !slices.ContainsFunc(round, recipelayout.Arrival.IsForeign) {
		round = round[:m.n]
		ready = formatReady(formatHaltingCount(round), round[m.n-1].Order)
	}
	txn := append(admitOps(m.path, all, round), ops.CreateOp(m.readyPath(), ready, ops.CreateOptions{}))

	// Bump the parent's version to distinguish this ready znode from the previous round's; see deleteReady.
	_, err = m.conn.Recipe(m.path).Multi(ctx, append(txn, ops.SetOp(m.path, data, parent.Version)))
	if errors.Is(err, ops.ErrNoAuth) { // members are not required to have write permission
		_, err = m.conn.Recipe(m.path).Multi(ctx, txn)
	}

	if isConflict(err) {
		return nil, nil // lost a race with another member; reread, since n members may still be waiting
	}
	return change, err
}

// arrivals returns the members in order of arrival. If the order cannot matter, it skips reading their stats
// and returns them sorted by name.
func (m *Member) arrivals(ctx context.Context) ([]recipelayout.Arrival, error) {
	names, parent, err := m.conn.Children(ctx, m.path)
	if err != nil {
		return nil, err
	}
	if names, err = m.participants(ctx, names); err != nil {
		return nil, err
	}

	var all []recipelayout.Arrival
	var nodes []string
	for _, name := range names {
		all = append(all, recipelayout.Arrival{Name: name, Order: parent.Pzxid})
		nodes = append(nodes, ops.Join(m.path, name))
	}
	if len(all) <= m.n && len(recipelayout.CountableArrivals(all, m.n)) == len(all) {
		return all, nil
	}

	found, err := m.conn.ReadAll(ctx, nodes, ops.Want{Stat: true})
	for i, f := range found {
		all[i].Order = f.Stat.Czxid
	}

	// Drop the members that left after the listing.
	all = slices.DeleteFunc(all, func(a recipelayout.Arrival) bool { return a.Order == 0 })
	recipelayout.SortArrivals(all)
	return all, err
}

// deleteReady deletes the ready znode of a round without members, unless another round has opened since the parent
// was read.
func (m *Member) deleteReady(ctx context.Context, parent ops.Stat) error {
	_, err := m.conn.Multi(ctx, []wire.MultiOp{ops.CheckOp(m.path, parent.Version), ops.DeleteOp(m.readyPath(), ops.Any)})
	if isConflict(err) {
		return nil
	}
	return err
}
