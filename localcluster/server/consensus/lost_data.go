package consensus

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	pb "go.etcd.io/raft/v3/raftpb"

	"github.com/zooctl/zooctl/internal/sys/atomicfile"
	"github.com/zooctl/zooctl/internal/text/hints"
)

// A member that has lost its data returns as another one. Its peers refuse it, since they know its old data. It
// starts again as one that joins, without any state. The leader sees that in the handshake and removes the member,
// which needs a quorum without it, and then moves the members towards the machine's target as always. So the server
// votes again only as the member of a later entry, and no vote or acknowledgement that it has forgotten counts twice.

const continueWithThisData hints.Hint = "to go on with the data of this server, and without any write that it lacks, start all other servers without data; then stop this one, run `rm {file}` and start it again"

// The reasons why the peers refuse a member that they know with other data.
var (
	// ErrLostData stops a node that has no data. It can start again with Config.Join after [Discard], and the ensemble
	// takes it back.
	ErrLostData = errors.New("it is known with another log")
	// ErrOtherData stops a node that has entries or votes.
	ErrOtherData = errors.New("it is known with another log than the one that it has")
)

// lostDataError means that a member has returned without its log.
type lostDataError struct {
	id     uint64
	reason error
}

func (e *lostDataError) Error() string {
	return fmt.Sprintf("server %d has lost its data: %v", e.id, e.reason)
}

func (e *lostDataError) Unwrap() error { return e.reason }

// HasMet reports whether the node with the data directory dir knows the data of a server.
func HasMet(dir string, id uint64) bool {
	f, err := os.Open(knownPeersFile(dir))
	if err != nil {
		return false
	}
	defer f.Close()
	known, _ := readKnownPeers(f) // what was read before an error holds
	return known[id].number != 0
}

// handleLostDataVerdict stops the node that a peer knows with other data, unless the node waits to be taken
// back, or the peer is no judge: it lags, or has lost its own data.
func (n *Node) handleLostDataVerdict(peer uint64, answer peerAnswer) error {
	err := &lostDataError{n.cfg.ID, ErrOtherData}
	if n.isUnused() || n.lastAtStart == 0 {
		err.reason = ErrLostData
		n.markReturning()
	}
	m := n.members.Load()
	had := n.knownPeers.dataNumber(m.member(peer))
	if n.lastAtStart == 0 || answer.version < m.version || (had != 0 && had != answer.number) {
		return fmt.Errorf("%w: %w", errRefused, err)
	}
	n.fail(err)
	return err
}

func returningFile(dir string) string { return filepath.Join(dir, "returning") }

// markReturning stores that the ensemble has run before this node had any state. [Discard] keeps the file.
func (n *Node) markReturning() {
	if n.returning.Swap(true) {
		return
	}
	if err := atomicfile.ReplaceOwned(returningFile(n.cfg.Dir), func(*os.File) error { return nil }); err != nil {
		n.fail(err)
	}
}

// refusesToFound reports whether m asks a node that waits for its data to elect a server that has none either. The
// two would be a second ensemble. Any other server that joins may help to found one.
func (n *Node) refusesToFound(m *pb.Message) bool {
	asksForVote := m.GetType() == pb.MsgPreVote || m.GetType() == pb.MsgVote
	if !asksForVote || m.GetIndex() > 1 || !n.returning.Load() || n.members.Load().version != 0 {
		return false
	}
	if !n.refusedFounder.Swap(true) {
		n.cfg.logf("server %d has no data either, and gets no vote: the two would serve a new, empty tree beside the one that another server has", m.GetFrom())
	}
	return true
}

// markEmptied records that a member waits without any state. One with entries is never taken back, since they may
// be those of another ensemble.
func (n *Node) markEmptied(l *link, m *member) {
	if l.emptiedSince.Swap(m.since) == m.since {
		return
	}
	voters, intact := 0, 0
	for _, p := range n.members.Load().now {
		if p.Observer {
			continue
		}
		if voters++; !n.isEmptied(p) {
			intact++
		}
	}
	if intact <= voters/2 {
		n.cfg.logf("%d of %d voters have lost their data, so no quorum is left: %s", voters-intact, voters, continueWithThisData.With(hints.File(n.knownPeers.file)))
	}
}

func (n *Node) isEmptied(m member) bool {
	l := n.link(m.ID)
	return l != nil && l.emptiedSince.Load() == m.since
}

// removeEmptied proposes to remove a member that waits without data, and reports whether there is one.
func (n *Node) removeEmptied(m *membership) bool {
	i := slices.IndexFunc(m.now, n.isEmptied)
	if i < 0 || len(n.cfg.Machine.Target()) == 0 { // without a target nothing would add it again
		return false
	}
	if n.retryChangeIn > 0 {
		n.retryChangeIn--
		return true
	}
	n.cfg.logf("server %d has lost its data: it is removed, and joins again", m.now[i].ID)
	n.change(m, peers(slices.Delete(slices.Clone(m.now), i, i+1)))
	return true
}
