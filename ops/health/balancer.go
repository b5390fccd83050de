package health

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/zooctl/zooctl/internal/ops/quorum"
)

const (
	// probeInterval is how often the servers behind a load balancer are rediscovered.
	probeInterval = 10 * time.Second
	// maxProbes limits the sessions that one sample opens at one address.
	maxProbes = 32
)

var errLoadBalanced = errors.New("the address leads to several servers; --discover asks each of them")

// detectBalancer checks whether the address is a load balancer, by opening more sessions and comparing the
// server IDs in their session IDs. It starts probing only if there are fewer addresses than voters, or the
// last sample showed several leaders or epochs. A known balancer is probed again after probeInterval.
// It returns the IDs of the servers that it has found at the address.
func (t *target) detectBalancer(ctx context.Context, a *replyCollector, members *Members, r *round) []int64 {
	if members == nil || t.origin.discovered || t.conn.IsClickHouseKeeper() {
		return nil
	}
	id := members.serverIDOfSession(t.conn.SessionID())
	if members.memberHasAddress(id, t.address, &r.addressing) {
		return nil
	}

	first := t.cached.lastProbe.IsZero() && (r.configuredCount < members.Voters() || r.sawLeaderConflict)
	reprobe := len(t.cached.backendIDs) > 1 && time.Since(t.cached.lastProbe) > probeInterval
	if first || reprobe {
		t.cached.backendIDs = t.findBackends(ctx, a, members, id)
		t.cached.lastProbe = time.Now()
	}
	return t.cached.backendIDs
}

// markBalancer records that s is a load balancer in front of the given servers. It discards the per-server
// data, because each four-letter word used a separate connection, which may have reached any backend.
func (s *Server) markBalancer(backendIDs []int64) {
	s.Behind = backendIDs
	s.Role = ""
	s.Zxid = 0
	s.Version = ""
	s.Metrics = make(Metrics)
	s.markUnseen(errLoadBalanced, "srvr", "mntr", "conf", "cons", "wchc")
}

// findBackends returns the IDs of the servers behind the address, including the known one. It opens sessions
// until it has seen all members, or several attempts in a row find no new server.
func (t *target) findBackends(ctx context.Context, a *replyCollector, list *Members, knownID int64) []int64 {
	members := len(list.Servers)
	seenIDs := quorum.Set{knownID: true}
	ids := []int64{knownID}
	for tries, attemptsLeft := 0, 2*members; tries < maxProbes && attemptsLeft > 0 && len(ids) < members; tries++ {
		attemptsLeft--
		session, err := t.openAndClose(ctx)
		if err != nil {
			break
		}

		a.update(func() { a.probeSessions = append(a.probeSessions, session) })
		if id := list.serverIDOfSession(session); !seenIDs[id] {
			seenIDs[id] = true
			ids = append(ids, id)
			attemptsLeft = 4 * members // confirmed as a balancer: try longer, since it may pick at random
		}
	}

	slices.Sort(ids)
	return ids
}

// openAndClose opens and closes a session, and returns its ID. It uses a quarter of the timeout, so that a
// hung backend cannot use up the whole sample.
func (t *target) openAndClose(ctx context.Context) (session int64, err error) {
	ctx, cancel := context.WithTimeout(ctx, t.cfg.Ensemble.ConnectTimeout/4)
	defer cancel()
	conn, err := t.dial(ctx)
	if err != nil {
		return 0, err
	}
	session = conn.SessionID()
	_ = conn.Close() // the session expires anyway
	return session, nil
}
