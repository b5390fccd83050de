package consensus

import (
	"errors"
	"fmt"
	"net"
	"sync"
	"time"
)

// This file prevents split brain when a single-member ensemble is about to grow. The node's configuration may
// list future voters, which a reconfig has yet to add. If those servers connect to each other before they
// reach this node, they form a second ensemble. The node therefore probes them before electing itself, and
// stops if any of them has state of its own. The bootstrap member list alone does not count: a server that
// has never voted discards that list when it is rejected as a non-member, and waits to be added.

// ErrSecondEnsemble stops the only member of an ensemble if its configuration lists a voter that belongs to
// another ensemble.
var ErrSecondEnsemble = errors.New("the data belongs to a standalone server and would diverge from the ensemble")

// attemptsBeforeLog is the number of probes after which the node logs that it is waiting for a server.
const attemptsBeforeLog = 60

// futureVoters holds the configured voters that are not yet members of a single-member ensemble, by ID.
type futureVoters map[uint64]*futureVoter

type futureVoter struct {
	addr string

	mu             sync.Mutex
	rejectedDataID uint64 // ID of the server's data directory when it was last rejected as a non-member, or 0
}

func futureVotersOf(cfg *Config, stored StoredMembers) futureVoters {
	if len(stored.Peers) != 1 || stored.Changed {
		return nil
	}
	all := futureVoters{}
	for _, p := range cfg.Peers {
		if p.ID != cfg.ID && !p.Observer {
			all[p.ID] = &futureVoter{addr: p.Addr}
		}
	}
	return all
}

// awaitFutureVoters blocks until every future voter is either unreachable or waiting to be added, or until
// the node stops.
func (n *Node) awaitFutureVoters() {
	var wg sync.WaitGroup
	for id, v := range n.futureVoters {
		wg.Go(func() {
			for try := 1; n.probeFutureVoter(id, v.addr); try++ {
				if try == attemptsBeforeLog {
					n.cfg.logf("waiting for server %d to connect, since it may belong to another ensemble; check this server's address in its configuration", id)
				}

				select {
				case <-n.ctx.Done():
					return
				case <-time.After(maxRedialPause): // meanwhile the server dials this node, which calls checkFutureVoter
				}
			}
		})
	}
	wg.Wait()
}

// probeFutureVoter reports whether a future voter is reachable and already has a member list, in which case
// the caller must keep waiting. Unless that list is an unchanged initial list that includes this node, the
// voter belongs to another ensemble and this node is stopped.
func (n *Node) probeFutureVoter(id uint64, addr string) bool {
	nc, err := (&net.Dialer{Timeout: time.Second}).DialContext(n.ctx, "tcp", addr)
	if err != nil {
		return false
	}
	defer closeWhenDone(n.ctx.Done(), nc)()
	defer nc.Close()

	answer, err := dialHandshake(nc, n.cfg.Secret, n.identity(), id)
	if err != nil || answer.membershipVersion == 0 {
		return false
	}
	if answer.membershipVersion > 1 || answer.verdict != verdictAccepted {
		_ = n.failForSecondEnsemble(id) // reported through Node.Err
	}
	return true
}

// checkFutureVoter stops the node if an incoming connection is from a future voter that belongs to another
// ensemble: either its membership has changed since bootstrap, or it kept its data after an earlier
// rejection. m is this node's membership.
func (n *Node) checkFutureVoter(in *inboundConn, m *membership) error {
	v := n.futureVoters[in.id]
	if v == nil || m.version != 1 || in.membershipVersion == 0 {
		return nil
	}

	v.mu.Lock()
	kept := v.rejectedDataID == in.dataID
	v.rejectedDataID = in.dataID
	v.mu.Unlock()
	if kept || in.membershipVersion > 1 {
		return n.failForSecondEnsemble(in.id)
	}
	return nil
}

func (n *Node) failForSecondEnsemble(id uint64) error {
	err := fmt.Errorf("server %d belongs to another ensemble, and %w", id, ErrSecondEnsemble)
	n.fail(err)
	return err
}
