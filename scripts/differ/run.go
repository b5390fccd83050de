package differ

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/zooctl/zooctl/internal/testutil/raw"
	"github.com/zooctl/zooctl/internal/wire"
)

// ensemble is a running ensemble under comparison: either zooctl's embedded servers or Apache ZooKeeper.
type ensemble struct {
	name   string
	addrs  []string
	leader int  // index in addrs
	isZK38 bool // ZooKeeper 3.8, whose replies differ from those of 3.9 in a few cases
	runs   atomic.Uint32
}

// sequenceRun is the state of one execution of a sequence of steps on one ensemble.
type sequenceRun struct {
	*outcomeLog
	e       *ensemble
	seq     sequence
	admin   *client // superuser session; connected to the leader, because Apache validates writes against the leader's tree
	clients [clientCount]*client
	closed  [clientCount]bool // whether each client has closed its session
	writes  []int64           // zxids of the writes so far
	created map[string]struct{}
}

// runSequence runs a sequence and returns the outcome of each step as text. An error means that a server was
// overloaded or lost its leader.
func (e *ensemble) runSequence(seq sequence) ([]string, error) {
	name := fmt.Sprintf("/d-%08x", e.runs.Add(1))
	r := &sequenceRun{e: e, seq: seq, outcomeLog: newOutcomeLog(name, e.isZK38), created: make(map[string]struct{})}
	var err error
	if r.admin, err = dial(e.addrs[e.leader], 0, nil); err != nil {
		return nil, err
	}
	defer r.admin.close()
	if _, err = r.admin.call(wire.OpAuth, (&wire.AuthRequest{Scheme: "digest", Auth: []byte(superuserAuth)}).Append(nil)); err != nil {
		return nil, err
	}

	for i, s := range seq.steps {
		if err = r.runStep(s); err != nil {
			err = fmt.Errorf("%s: step %d, %v: %w", e.name, i, s, err)
			break
		}
	}

	if err = errors.Join(err, r.cleanUp()); err != nil {
		return nil, err
	}
	return r.normalizedLines(), nil
}

// runStep runs one step and records its outcome and events.
func (r *sequenceRun) runStep(s step) error {
	r.beginStep()
	if err := r.executeStep(s); err != nil {
		return err
	}

	for i, c := range r.clients {
		if c == nil {
			continue
		}
		events := make([]string, len(c.events))
		for k, e := range c.events {
			events[k] = r.formatEvent(e)
		}
		if s.op == wire.OpCloseSession {
			slices.Sort(events) // a session's ephemeral znodes are deleted in unspecified order
		}

		for _, e := range events {
			r.printf("; client %d is told %s", i, e)
		}
		c.events = nil
	}
	return nil
}

func (r *sequenceRun) executeStep(s step) error {
	c := r.clients[s.client]
	if s.op == opMove || (c == nil && !r.closed[s.client]) {
		return r.connectClient(s, c)
	}
	if c == nil {
		r.printf("no session")
		return nil
	}
	return r.request(s, c)
}

// connectClient opens the client's session, or resumes it on another server. Unless s is an opMove, it then
// sends the step's request.
func (r *sequenceRun) connectClient(s step, c *client) error {
	server := r.seq.initialServers[s.client]
	id := int64(0)
	password := []byte(nil)
	if s.op == opMove {
		server = s.server
	}

	if c != nil {
		c.close()
		id, password = c.sessionID, c.password
	}
	c, err := dial(r.e.addrs[server], id, password)
	if err != nil {
		return err
	}
	r.clients[s.client], r.closed[s.client] = c, false
	r.sessions[c.sessionID] = s.client

	opened, err := c.call(wire.OpPing, nil)
	if err != nil {
		return err
	}
	if err := r.syncServers(max(opened.Zxid, r.lastZxid())); err != nil {
		return err
	}

	if s.op == opMove {
		r.printf("moved")
		return nil
	}
	return r.request(s, c)
}

// request sends the request of s and records the reply.
func (r *sequenceRun) request(s step, c *client) error {
	op, body := s.op, s.record
	if op == opRestoreWatches {
		watches := *(body.(*wire.SetWatches2)) //nolint:errcheck // see random.go
		if s.lastSeenWrite < len(r.writes) {
			watches.RelativeZxid = r.writes[s.lastSeenWrite]
		}
		op, body = wire.OpSetWatches2, &watches
	}

	var b []byte
	if body != nil {
		b = bytes.ReplaceAll(body.Append(nil), []byte(root), []byte(r.root))
	}
	got, err := c.call(op, b)
	if errors.Is(err, raw.ErrClosedByServer) {
		r.printf("the connection ends")
		return r.reconnect(s, c)
	}
	if err != nil {
		return err
	}

	write := op.IsWrite() && op != wire.OpSync
	r.recordReply(op, got, write || r.seq.runsAlone, r.lastZxid())
	r.recordCreated(op, got)
	if op == wire.OpCloseSession {
		c.close()
		r.clients[s.client], r.closed[s.client] = nil, true
	}

	if (got.Err == wire.CodeUnimplemented && !write) || (op == wire.OpAuth && got.Err != wire.CodeOK) {
		if ends, err := c.closedByServer(); err != nil {
			return err
		} else if ends {
			r.printf("; the connection ends")
			return r.reconnect(s, c)
		}
	}

	if !write {
		return nil
	}
	r.writes = append(r.writes, got.Zxid)
	return r.syncServers(got.Zxid)
}

// lastZxid returns the zxid of the last write, or 0.
func (r *sequenceRun) lastZxid() int64 {
	if n := len(r.writes); n > 0 {
		return r.writes[n-1]
	}
	return 0
}

// syncServers waits until every client's server has applied zxid, so that the next step does not depend on
// replication lag.
func (r *sequenceRun) syncServers(zxid int64) error {
	for _, c := range append(r.clients[:], r.admin) {
		if c != nil {
			if err := c.awaitZxid(zxid); err != nil {
				return err
			}
		}
	}
	return nil
}

// reconnect reconnects the client to its first server after a disconnection.
func (r *sequenceRun) reconnect(s step, c *client) error {
	c.close()
	back, err := dial(r.e.addrs[r.seq.initialServers[s.client]], c.sessionID, c.password)
	if err != nil {
		return err
	}
	back.events = c.events
	r.clients[s.client] = back
	return nil
}

// recordCreated remembers the znodes that a request created, for cleanup.
func (r *sequenceRun) recordCreated(op wire.Op, got reply) {
	if got.Err != wire.CodeOK {
		return
	}

	d := wire.NewDecoder(got.Body)
	switch op {
	case wire.OpCreate, wire.OpCreate2, wire.OpCreateContainer, wire.OpCreateTTL:
		r.created[d.String()] = struct{}{}
	case wire.OpMulti:
		var m wire.MultiResponse
		m.Decode(&d)
		for _, one := range m.Results {
			if one.Path != "" {
				r.created[one.Path] = struct{}{}
			}
		}
	}
}

// cleanUp closes the sessions and deletes the created znodes, children first.
func (r *sequenceRun) cleanUp() error {
	for _, c := range r.clients {
		if c == nil {
			continue
		}
		_, err := c.call(wire.OpCloseSession, nil)
		c.close()
		if err != nil {
			return err
		}
	}

	paths := slices.Sorted(maps.Keys(r.created))
	var xids []int32
	for _, p := range slices.Backward(paths) {
		if !strings.Contains(p, r.root) {
			return fmt.Errorf("%s was made outside of %s", p, r.root)
		}
		xid, err := r.admin.send(wire.OpDelete, (&wire.DeleteRequest{Path: p, Version: -1}).Append(nil))
		if err != nil {
			return err
		}
		xids = append(xids, xid)
	}
	for _, xid := range xids {
		if _, err := r.admin.receive(xid); err != nil {
			return err
		}
	}

	_, err := r.admin.call(wire.OpCloseSession, nil)
	return err
}
