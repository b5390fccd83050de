package health

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/zooctl/zooctl/ops/internal/quorum"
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
func (t *target) detectBalancer(ctx context.Context, s *Server, r *round) {
	if s.Members == nil || t.origin.discovered || s.Conf[clickHouseIDKey] != "" || s.Members.memberHasAddress(s.ID, t.address, &r.addressing) {
		return
	}
	first := t.cached.lastProbe.IsZero() && (r.configuredCount < s.Members.Voters() || r.sawLeaderConflict)
	reprobe := len(t.cached.backendIDs) > 1 && time.Since(t.cached.lastProbe) > probeInterval
	if first || reprobe {
		t.cached.backendIDs = t.findBackends(ctx, s)
		t.cached.lastProbe = time.Now()
	}
	if len(t.cached.backendIDs) < 2 {
		return
	}
	// Discard the per-server data: each four-letter word used a separate connection, which may have reached
	// any backend.
	s.Behind = t.cached.backendIDs
	s.Role, s.Zxid, s.Version, s.Metrics = "", 0, "", make(Metrics)
	for _, word := range []string{"srvr", "mntr", "conf", "cons", "wchc"} {
		if !slices.ContainsFunc(s.Unseen, func(u Unseen) bool { return u.What == word }) {
			s.Unseen = appendUnseen(s.Unseen, word, errLoadBalanced)
		}
	}
}

// findBackends returns the IDs of the servers behind the address. It opens sessions until it has seen all
// members, or several attempts in a row find no new server.
func (t *target) findBackends(ctx context.Context, s *Server) []int64 {
	members := len(s.Members.Servers)
	seenIDs := quorum.Set{s.ID: true}
	ids := []int64{s.ID}
	for tries, attemptsLeft := 0, 2*members; tries < maxProbes && attemptsLeft > 0 && len(ids) < members; tries++ {
		attemptsLeft--
		session, err := t.openAndClose(ctx)
		if err != nil {
			break
		}
		s.probeSessions = append(s.probeSessions, session)
		if id := s.Members.serverIDOfSession(session); !seenIDs[id] {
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
