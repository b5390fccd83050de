package histories

import (
	"context"
	"errors"
	"math/rand/v2"
	"time"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/ops/wire"
	"github.com/zooctl/zooctl/scripts/internal/raw"
)

// A client's timeout is between these bounds. After it, the client leaves a paused server for another one.
// Short timeouts make a client race with its own pending requests.
const (
	minClientTimeout = 50 * time.Millisecond
	maxClientTimeout = 600 * time.Millisecond
)

// askedTimeout is the session timeout that clients ask for, the shortest that servers
// grant.
const askedTimeout = 4 * time.Second

// client is one client with one session at a time, which it takes from server to
// server. It asks for one thing after another and repeats nothing.
type client struct {
	id           int
	servers      []string
	rng          *rand.Rand
	log          *ledger
	waitsForever bool // waits as long as it takes

	session  int64
	password []byte
	timeout  time.Duration
	zxid     int64 // the last zxid that the client has seen
	server   string
	nc       *raw.Conn
	watched  map[string]bool
}

func newClient(id int, servers []string, seed uint64, log *ledger) *client {
	return &client{id: id, servers: servers, rng: rand.New(rand.NewPCG(seed, uint64(id))), log: log, watched: map[string]bool{}}
}

// addRecord adds a record with the current time.
func (c *client) addRecord(r record) {
	r.Client = c.id
	r.Session = c.session
	r.Server = c.server
	c.log.add(r)
}

// ready connects and opens or resumes the session. It fails when ctx ends.
func (c *client) ready(ctx context.Context) error {
	for c.nc == nil {
		if err := ctx.Err(); err != nil {
			return err
		}
		c.server = c.servers[c.rng.IntN(len(c.servers))]
		if c.openSession(ctx) != nil {
			c.drop()
			await.Pause(ctx, time.Duration(c.rng.IntN(20))*time.Millisecond) // servers that are down refuse at once
		}
	}
	return nil
}

// openSession opens or takes up the session on the server, and its watches.
func (c *client) openSession(ctx context.Context) error {
	nc, err := raw.Dial(ctx, c.server, maxClientTimeout)
	if err != nil {
		return err
	}
	c.nc = nc
	call := c.log.now()
	c.setDeadline()
	resp, err := nc.Hello(wire.ConnectRequest{
		LastZxidSeen: c.zxid, Timeout: int32(askedTimeout.Milliseconds()), SessionID: c.session, Password: c.password,
	})
	if errors.Is(err, raw.ErrExpired) {
		c.addRecord(record{Kind: expired, Call: call, Return: c.log.now(), Timeout: c.timeout})
		c.forget()
	}
	if err != nil {
		return err
	}
	c.session, c.password = resp.SessionID, resp.Password
	c.timeout = time.Duration(resp.Timeout) * time.Millisecond
	c.addRecord(record{Kind: connect, Call: call, Return: c.log.now(), Timeout: c.timeout})
	return c.rearm()
}

// setDeadline sets the deadline of the connection.
func (c *client) setDeadline() {
	wait := minClientTimeout + time.Duration(c.rng.Int64N(int64(maxClientTimeout-minClientTimeout)))
	if c.waitsForever {
		wait = time.Minute
	}
	_ = c.nc.SetDeadline(time.Now().Add(wait))
}

// rearm sets the watches anew; what has fired comes as events before the answer.
func (c *client) rearm() error {
	if len(c.watched) == 0 {
		return nil
	}
	w := wire.SetWatches{RelativeZxid: c.zxid}
	for path := range c.watched {
		w.Data = append(w.Data, path)
	}
	_, err := c.call(wire.OpSetWatches, &w)
	return err
}

// forget lets go of the session.
func (c *client) forget() {
	c.session = 0
	c.password = nil
	c.zxid = 0
	clear(c.watched)
}

// drop ends the connection, not the session.
func (c *client) drop() {
	if c.nc != nil {
		_ = c.nc.Close() // whatever was on it is lost
		c.nc = nil
	}
}

type reply = raw.Reply

// call sends one request and waits for its answer. Without one the connection is over.
func (c *client) call(op wire.Op, body wire.Record) (reply, error) {
	c.setDeadline()
	r, err := c.nc.Call(op, body, c.fired)
	if err == nil && (r.Err == wire.CodeSessionMoved || r.Err == wire.CodeSessionExpired) {
		err = r.Err
	}
	if err != nil {
		c.drop()
		return reply{}, err
	}
	c.zxid = max(c.zxid, r.Zxid)
	return r, nil
}

// fired notes the event of a watch.
func (c *client) fired(r reply) error {
	var e wire.WatcherEvent
	d := wire.NewDecoder(r.Body)
	e.Decode(&d)
	if d.Err() != nil {
		return d.Err()
	}
	delete(c.watched, e.Path)
	now := c.log.now()
	c.addRecord(record{Kind: event, Path: e.Path, Call: now, Return: now})
	return nil
}
