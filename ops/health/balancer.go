package health

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/zooctl/zooctl/ops/internal/quorum"
)

const (
	// probePause is the time for which the servers behind an address count as seen.
	probePause = 10 * time.Second
	// maxProbes limits the sessions that one sample opens at one address.
	maxProbes = 32
)

var errShared = errors.New("the address leads to several servers; --discover asks each of them")

// detectBalancer finds out whether the address is that of a load balancer, by the server ids of further sessions. It
// does so only if members are missing or the servers contradict each other.
func (t *target) detectBalancer(ctx context.Context, s *Server, r *round) {
	if s.Members == nil || t.origin.discovered || s.Conf[keeperID] != "" || s.Members.isAt(s.ID, t.address, &r.reach) {
		return
	}
	first := t.settled.probed.IsZero() && (r.named < s.Members.Voters() || r.suspect)
	reprobe := len(t.settled.behind) > 1 && time.Since(t.settled.probed) > probePause
	if first || reprobe {
		t.settled.behind = t.findBehind(ctx, s)
		t.settled.probed = time.Now()
	}
	if len(t.settled.behind) < 2 {
		return
	}
	// Each word has had a connection of its own, to any of the servers.
	s.Behind = t.settled.behind
	s.Role, s.Zxid, s.Version, s.Metrics = "", 0, "", make(Metrics)
	for _, word := range []string{"srvr", "mntr", "conf", "cons", "wchc"} {
		if !slices.ContainsFunc(s.Unseen, func(u Unseen) bool { return u.What == word }) {
			s.Unseen = appendUnseen(s.Unseen, word, errShared)
		}
	}
}

// findBehind opens sessions until it has met all members, or no new one for a while.
func (t *target) findBehind(ctx context.Context, s *Server) []int64 {
	members := len(s.Members.Servers)
	met := quorum.Set{s.ID: true}
	ids := []int64{s.ID}
	for tries, left := 0, 2*members; tries < maxProbes && left > 0 && len(ids) < members; tries++ {
		left--
		session, err := t.openAndClose(ctx)
		if err != nil {
			break
		}
		s.probes = append(s.probes, session)
		if id := s.Members.fullID(session); !met[id] {
			met[id] = true
			ids = append(ids, id)
			left = 4 * members // it is a balancer, and may choose at random
		}
	}
	slices.Sort(ids)
	return ids
}

// openAndClose opens a session and closes it. A server that hangs behind the address gets only a part of the time.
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
