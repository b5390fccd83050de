package localcluster

import (
	"context"
	"errors"
	"fmt"

	"github.com/zooctl/zooctl/ops"
)

// ErrNoSession means that the ensemble has no such session.
var ErrNoSession = errors.New("no such session")

// Expire expires a session as if its client had been silent for the session timeout. Its ephemeral znodes are
// deleted, and the client learns that the session has expired. Expire waits until the running servers that
// can reach a quorum have applied the expiry.
func (c *Cluster) Expire(ctx context.Context, session int64) (Status, error) {
	return c.callSupervisor(ctx, controlRequest{Op: "expire", Session: session})
}

// Disconnect closes the connections of a session, or of all sessions if session is 0. The sessions remain
// valid, so their clients can reconnect.
func (c *Cluster) Disconnect(ctx context.Context, session int64) (Status, error) {
	return c.callSupervisor(ctx, controlRequest{Op: "disconnect", Session: session})
}

// OwnerOf returns the session that owns an ephemeral znode.
func (c *Cluster) OwnerOf(ctx context.Context, path string) (int64, error) {
	st, err := c.Status(ctx)
	if err != nil {
		return 0, err
	}

	conn, err := ops.Dial(ctx, ops.Config{Servers: st.Servers})
	if err != nil {
		return 0, err
	}
	defer func() { _ = conn.Close() }() // the session is used only for reading

	stat, ok, err := conn.Exists(ctx, path)
	switch {
	case err != nil:
		return 0, err
	case !ok:
		return 0, &ops.Error{Op: "expire", Path: path, Err: ops.ErrNoNode}
	case stat.EphemeralOwner == 0:
		return 0, fmt.Errorf("%w: %s is not an ephemeral znode", ErrNoSession, path)
	}
	return stat.EphemeralOwner, nil
}

func (s *supervisor) expire(ctx context.Context, session int64) error {
	nodes := s.servingQuorum() // servers outside the quorum would never apply the expiry
	if nodes == nil {
		nodes = s.nodes
	}
	done, err := s.sendSessionOp(ctx, nodes, "expire", session)
	if err == nil && done == 0 {
		err = fmt.Errorf("%w: 0x%x", ErrNoSession, uint64(session))
	}
	return err
}

func (s *supervisor) disconnect(ctx context.Context, session int64) error {
	done, err := s.sendSessionOp(ctx, s.nodes, "disconnect", session)
	if err == nil && done == 0 && session != 0 {
		err = fmt.Errorf("%w: 0x%x is not connected to any server", ErrNoSession, uint64(session))
	}
	return err
}

// apacheAlternatives gives a workaround for each operation that Apache ZooKeeper does not support.
//
// Not advice: the texts mention commands only by name, so the check for commands suggested outside a hint
// does not apply.
var apacheAlternatives = map[string]string{
	"expire":     "stop the client (kill -STOP) for longer than its session timeout, which --tick of 'cluster up' can shorten",
	"disconnect": "'cluster restart' ends the connections of a server",
}

// sendSessionOp sends op, "expire" or "disconnect", to each running, unpaused server in nodes. It returns the
// total number of sessions or connections that the servers report as affected.
func (s *supervisor) sendSessionOp(ctx context.Context, nodes []*node, op string, session int64) (int, error) {
	ctx, cancel := context.WithTimeout(ctx, operationTimeout)
	defer cancel()

	done := 0
	for _, n := range nodes {
		if !s.isActive(n) {
			continue
		}

		s.mu.Lock()
		p := n.proc
		s.mu.Unlock()
		if p.control == nil {
			return 0, fmt.Errorf("%w: %s, or use a cluster with the embedded engine", ErrNotForEngine, apacheAlternatives[op])
		}
		affected, err := p.execute(ctx, instruction{Op: op, Session: session})
		if err != nil && !p.hasExited() {
			return done, fmt.Errorf("server %d: %w", n.id, err)
		}
		done += affected
	}

	s.logf("%s session 0x%x: the servers reported %d affected sessions or connections", op, uint64(session), done)
	return done, nil
}

// execute sends an instruction to the server and waits for the result. It returns the number of expired
// sessions or closed connections.
func (p *process) execute(ctx context.Context, o instruction) (done int, err error) {
	seq, err := p.control.send(o)
	if err != nil {
		return 0, err
	}

	err = pollUntil(ctx, func() (bool, error) {
		answer := p.control.result(seq)
		switch {
		case answer == nil:
			return p.hasExited(), nil
		case answer.Fail != "":
			return false, errors.New(answer.Fail)
		}
		done = answer.Done
		return true, nil
	})
	return done, err
}
