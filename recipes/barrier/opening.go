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

	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire"
	"github.com/zooctl/zooctl/recipes/internal/reread"
)

// More than n members may wait when a double barrier opens. The ready znode therefore names the last transaction
// whose member is in the round, in a line of its data. Other libraries write no such line, and let all members in.
const admittedMark = recipelayout.ReadyAdmits

// readyData returns the data of the ready znode with a verdict, which may be "".
func readyData(verdict string, admitted int64) []byte {
	return fmt.Appendf(nil, "%s\n%s%d", verdict, admittedMark, admitted)
}

// parseReady returns the verdict, if there is one, and the last transaction whose member is in the round.
func parseReady(data []byte, stat ops.Stat) (verdict string, admitted int64) {
	verdict, number, _ := strings.Cut(string(data), "\n"+admittedMark)
	admitted, err := strconv.ParseInt(number, 10, 64)
	if err != nil {
		admitted = stat.Czxid
	}
	return verdict, admitted
}

// awaitOpening returns when the barrier opens. in is false if it has opened for others, or if the member's znode was
// deleted.
func (m *Member) awaitOpening(ctx context.Context) (in bool, err error) {
	var own ops.Stat
	var deleted <-chan ops.Event
	created := false // ready was created after the member's znode
	for {
		var change <-chan ops.Event
		var over bool
		if err = nil; deleted == nil {
			_, own, deleted, err = m.c.GetW(ctx, m.node)
		}
		if err == nil {
			over, in, change, err = m.readOpening(ctx, own, created)
		}
		switch {
		case errors.Is(err, ops.ErrNoNode):
			return false, nil
		case len(deleted) > 0: // the opening may have deleted the znode
			deleted = nil
			continue
		case over:
			return in, nil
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

// readOpening reports whether the barrier has opened, and whether for this member. Otherwise it opens the barrier if
// it can, and returns the event to wait for, or nil if the state has to be read again.
func (m *Member) readOpening(ctx context.Context, own ops.Stat, created bool) (over, in bool, change <-chan ops.Event, err error) {
	if !created {
		_, there, change, err := m.c.ExistsW(ctx, m.readyPath())
		if err == nil && !there {
			change, err = m.open(ctx, change)
		}
		if err != nil || !there {
			return false, false, change, err
		}
	}
	data, stat, err := m.c.Get(ctx, m.readyPath())
	switch {
	case errors.Is(err, ops.ErrNoNode): // a member on kazoo deletes it when it begins to leave
		m.opened, m.admitted = math.MaxInt64, math.MaxInt64
		return created, created, nil, nil
	case err != nil:
		return false, false, nil, err
	}
	verdict, admitted := parseReady(data, stat)
	m.opened, m.admitted = stat.Czxid, admitted
	if admitted < own.Czxid && own.Czxid < m.opened {
		if _, admitted, err = m.readMembers(ctx); err != nil {
			return false, false, nil, err
		}
	}
	finished := verdict == succeeded && m.halts() // that takes all members of the round that halt
	return true, own.Czxid <= admitted && !finished, nil, nil
}

// maxAlwaysListed is the number of members up to which each newcomer compares its n with theirs. In a larger crowd
// only the one does that may complete it, or all would read all names.
const maxAlwaysListed = 64

// open opens the barrier if it has n members at that moment. It returns change if the member has to
// wait for it, and nil if the state has to be read again. The member that opens the barrier learns
// of the opening from change, as the others do.
func (m *Member) open(ctx context.Context, change <-chan ops.Event) (<-chan ops.Event, error) {
	data, parent, err := m.c.Get(ctx, m.path)
	if count := int(parent.NumChildren); err != nil || (count < m.n && (count == 1 || count > maxAlwaysListed)) {
		return change, err
	}
	all, err := m.arrivals(ctx)
	if err != nil {
		return nil, err
	}
	if i := slices.IndexFunc(all, func(a arrival) bool { return a.size() != 0 }); i >= 0 && !all[i].fits(m.n) {
		return nil, errOtherSize(m.path, all[i].size(), m.n)
	}
	round := countable(all, m.n)
	if len(round) < m.n {
		return change, nil
	}
	var ready []byte
	if !slices.ContainsFunc(round, arrival.admitsAll) {
		round = round[:m.n]
		ready = readyData("", round[m.n-1].order)
	}
	txn := append(admit(m.path, all, round), ops.CreateOp(m.readyPath(), ready, ops.CreateOptions{}))
	// The version of the parent tells this ready znode from that of the round before: see deleteReady.
	_, err = m.c.Recipe(m.path).Multi(ctx, append(txn, ops.SetOp(m.path, data, parent.Version)))
	if errors.Is(err, ops.ErrNoAuth) { // a member needs no permission to write
		_, err = m.c.Recipe(m.path).Multi(ctx, txn)
	}
	if isConflict(err) {
		return nil, nil // a member has left; there may still be n without it
	}
	return change, err
}

// arrivals returns the members in the order of their arrival. If that makes no difference, it does not read it.
func (m *Member) arrivals(ctx context.Context) ([]arrival, error) {
	names, parent, err := m.c.Children(ctx, m.path)
	if err != nil {
		return nil, err
	}
	var all []arrival
	var nodes []string
	for _, name := range members(names) {
		all, nodes = append(all, arrival{name, parent.Pzxid}), append(nodes, ops.Join(m.path, name))
	}
	if len(all) <= m.n && len(countable(all, m.n)) == len(all) {
		return all, nil
	}
	found, err := m.c.ReadAll(ctx, nodes, ops.Want{Stat: true})
	for i, f := range found {
		all[i].order = f.Stat.Czxid
	}
	all = slices.DeleteFunc(all, func(a arrival) bool { return a.order == 0 }) // it has left
	slices.SortFunc(all, byOrder)
	return all, err
}

// deleteReady deletes the ready znode of a round without members, unless another round has opened since the parent
// was read.
func (m *Member) deleteReady(ctx context.Context, parent ops.Stat) error {
	_, err := m.c.Multi(ctx, []wire.MultiOp{ops.CheckOp(m.path, parent.Version), ops.DeleteOp(m.readyPath(), ops.Any)})
	if isConflict(err) {
		return nil
	}
	return err
}
