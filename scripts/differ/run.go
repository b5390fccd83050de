package differ

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/zooctl/zooctl/ops/wire"
	"github.com/zooctl/zooctl/scripts/internal/raw"
)

// ensemble is a running ensemble under comparison: either zooctl's embedded servers or Apache ZooKeeper.
type ensemble struct {
	name   string
	addrs  []string
	leader int  // index in addrs
	older  bool // ZooKeeper 3.8, whose replies differ from those of 3.9 in a few cases
	runs   atomic.Uint32
}

// sequenceRun is the state of one execution of a sequence of steps on one ensemble.
type run struct {
	*tape
	e       *ensemble
	seq     sequence
	admin   *client // superuser session; connected to the leader, because Apache validates writes against the leader's tree
	clients [clients]*client
	closed  [clients]bool // whether each client has closed its session
	writes  []int64       // zxids of the writes so far
	created map[string]struct{}
}

// play runs a sequence and returns the outcome of each step as text. An error means that a server was
// overloaded or lost its leader.
func (e *ensemble) play(seq sequence) ([]string, error) {
	name := fmt.Sprintf("/d-%08x", e.runs.Add(1))
	r := &run{e: e, seq: seq, tape: newTape(name, e.older), created: make(map[string]struct{})}
	var err error
	if r.admin, err = dial(e.addrs[e.leader], 0, nil); err != nil {
		return nil, err
	}
	defer r.admin.close()
	if _, err = r.admin.call(wire.OpAuth, (&wire.AuthRequest{Scheme: "digest", Auth: []byte(superPair)}).Append(nil)); err != nil {
		return nil, err
	}
	for i, s := range seq.steps {
		if err = r.step(s); err != nil {
			err = fmt.Errorf("%s: step %d, %v: %w", e.name, i, s, err)
			break
		}
	}
	if err = errors.Join(err, r.clear()); err != nil {
		return nil, err
	}
	return r.normalizedLines(), nil
}

// step runs one step and records its outcome and events.
func (r *run) step(s step) error {
	r.begin()
	if err := r.do(s); err != nil {
		return err
	}
	for i, c := range r.clients {
		if c == nil {
			continue
		}
		events := make([]string, len(c.events))
		for k, e := range c.events {
			events[k] = r.event(e)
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

func (r *run) do(s step) error {
	c := r.clients[s.client]
	if s.op == opMove || (c == nil && !r.closed[s.client]) {
		return r.move(s, c)
	}
	if c == nil {
		r.printf("no session")
		return nil
	}
	return r.request(s, c)
}

// connectClient opens the client's session, or resumes it on another server. Unless s is an opMove, it then
// sends the step's request.
func (r *run) move(s step, c *client) error {
	server := r.seq.initialServers[s.client]
	id := int64(0)
	password := []byte(nil)
	if s.op == opMove {
		server = s.server
	}
	if c != nil {
		c.close()
		id, password = c.id, c.password
	}
	c, err := dial(r.e.addrs[server], id, password)
	if err != nil {
		return err
	}
	r.clients[s.client], r.closed[s.client] = c, false
	r.sessions[c.id] = s.client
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
func (r *run) request(s step, c *client) error {
	op, body := s.op, s.record
	if op == opRearm {
		watches := *(body.(*wire.SetWatches2)) //nolint:errcheck // see random.go
		if s.since < len(r.writes) {
			watches.RelativeZxid = r.writes[s.since]
		}
		op, body = wire.OpSetWatches2, &watches
	}
	var b []byte
	if body != nil {
		b = bytes.ReplaceAll(body.Append(nil), []byte(root), []byte(r.root))
	}
	got, err := c.call(op, b)
	if errors.Is(err, raw.ErrEnded) {
		r.printf("the connection ends")
		return r.reconnect(s, c)
	}
	if err != nil {
		return err
	}
	write := op.IsWrite() && op != wire.OpSync
	r.reply(op, got, write || r.seq.alone, r.lastZxid())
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
func (r *run) lastZxid() int64 {
	if n := len(r.writes); n > 0 {
		return r.writes[n-1]
	}
	return 0
}

// syncServers waits until every client's server has applied zxid, so that the next step does not depend on
// replication lag.
func (r *run) syncServers(zxid int64) error {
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
func (r *run) reconnect(s step, c *client) error {
	c.close()
	back, err := dial(r.e.addrs[r.seq.initialServers[s.client]], c.id, c.password)
	if err != nil {
		return err
	}
	back.events = c.events
	r.clients[s.client] = back
	return nil
}

// recordCreated remembers the znodes that a request created, for cleanup.
func (r *run) recordCreated(op wire.Op, got reply) {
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

// clear closes the sessions and deletes the created znodes, children first.
func (r *run) clear() error {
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
