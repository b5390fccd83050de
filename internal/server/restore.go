package server

import (
	"context"
	"errors"
	"time"

	"github.com/zooctl/zooctl/internal/server/consensus"
	"github.com/zooctl/zooctl/internal/server/tree"
	"github.com/zooctl/zooctl/internal/wire"
)

var (
	errRestoreUnknown = errors.New("the snapshot may or may not have been restored")
	errRestoreDropped = errors.New("a leader election interrupted the restore, and nothing was restored")
)

// pendingRestore tracks an AdminServer restore command whose snapshot has been proposed but not yet applied.
type pendingRestore struct {
	// term is the last term in which the proposal can be logged, or 0 until the proposal is sent. It is guarded by
	// connsMu.
	term uint64

	outcome chan restoreOutcome // buffered; only the first outcome is kept
}

type restoreOutcome struct {
	zxid int64
	err  error
}

func (r *pendingRestore) complete(zxid int64, err error) {
	select {
	case r.outcome <- restoreOutcome{zxid, err}:
	default:
	}
}

// restoreOnAllServers proposes a snapshot, waits until this server has applied it, and returns its zxid. A large snapshot
// can keep the servers busy for long enough to cause an election. If it is then missing in the log of the new
// leader, it is proposed again.
func (s *Server) restoreOnAllServers(ctx context.Context, body []byte) (int64, error) {
	for {
		zxid, err := s.restoreOnce(ctx, body)
		if !errors.Is(err, errRestoreDropped) || ctx.Err() != nil {
			return zxid, err
		}
	}
}

func (s *Server) restoreOnce(ctx context.Context, body []byte) (int64, error) {
	if !s.awaitLeader() {
		return 0, consensus.ErrNoLeader
	}

	nonce := s.nextNonce()
	r := &pendingRestore{outcome: make(chan restoreOutcome, 1)}
	s.connsMu.Lock()
	s.pendingRestores[nonce] = r
	s.connsMu.Unlock()
	defer func() {
		s.connsMu.Lock()
		delete(s.pendingRestores, nonce)
		s.connsMu.Unlock()
	}()

	if err := s.propose(&tree.Txn{Conn: nonce, Op: wire.OpRestore, Body: body}); err != nil {
		return 0, err
	}
	s.connsMu.Lock()
	r.term = s.node.Status().Term
	s.connsMu.Unlock()

	select {
	case <-ctx.Done():
		return 0, errRestoreUnknown
	case o := <-r.outcome:
		return o.zxid, o.err
	}
}

// failLostRestores fails the pending restores that were proposed before term with errRestoreDropped. It is
// called when the first entry of that term is applied, after which no proposal from an earlier term can be
// applied.
func (s *Server) failLostRestores(term uint64) {
	s.connsMu.Lock()
	defer s.connsMu.Unlock()
	for _, r := range s.pendingRestores {
		if r.term != 0 && r.term < term {
			r.complete(0, errRestoreDropped)
		}
	}
}

// failRestoresUnknown fails all pending restores with errRestoreUnknown. It is called when a Raft snapshot
// skips log entries that may have contained the proposals.
func (s *Server) failRestoresUnknown() {
	s.connsMu.Lock()
	defer s.connsMu.Unlock()
	for _, r := range s.pendingRestores {
		r.complete(0, errRestoreUnknown)
	}
}

// applyRestore replaces the tree with the snapshot in txn and notifies the waiting request. The caller holds
// the tree lock, and closes all connections if the result is true. An unreadable snapshot is ignored,
// consistently on every server.
func (s *Server) applyRestore(txn *tree.Txn, now time.Time) bool {
	t, err := parseSnapshot(txn.Body)
	if err != nil {
		s.cfg.logf("restore: %v", err)
		return false
	}

	t.Succeed(s.tree, txn.Term)
	s.tree = t

	s.clockMu.Lock()
	if s.isLeader {
		s.sessionClock.Reset()
		s.restartSessionTimeouts(now)
	}
	s.clockMu.Unlock()
	s.wakeSweep()

	s.connsMu.Lock()
	if r := s.pendingRestores[txn.Conn]; r != nil {
		r.complete(t.LastZxid(), nil)
	}
	s.connsMu.Unlock()

	s.cfg.logf("restored a snapshot: %d znodes, zxid 0x%x", t.NodeCount(), uint64(t.LastZxid()))
	return true
}
