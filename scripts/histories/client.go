package histories

import (
	"context"
	"errors"
	"math/rand/v2"
	"time"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/testutil/raw"
	"github.com/zooctl/zooctl/internal/wire"
)

// Each request has a random timeout between these bounds, after which the client abandons the connection, for
// example to a paused server. Short timeouts make a client race with its own pending requests.
const (
	minClientTimeout = 50 * time.Millisecond
	maxClientTimeout = 600 * time.Millisecond
)

// requestedTimeout is the session timeout that clients request. It is the minimum that the servers grant.
const requestedTimeout = 4 * time.Second

// client has one session at a time, which it moves between servers. It sends requests sequentially and never
// retries them.
type client struct {
	id          int
	servers     []string
	rng         *rand.Rand
	log         *recorder
	longTimeout bool // use a one-minute timeout instead of a short random timeout

	session  int64
	password []byte
	timeout  time.Duration
	zxid     int64 // the last zxid that the client has seen
	server   string
	nc       *raw.Conn
	watched  map[string]bool
}

func newClient(id int, servers []string, seed uint64, log *recorder) *client {
	return &client{id: id, servers: servers, rng: rand.New(rand.NewPCG(seed, uint64(id))), log: log, watched: map[string]bool{}}
}

// addRecord fills in the client, session and server of r and adds it to the history.
func (c *client) addRecord(r record) {
	r.Client = c.id
	r.Session = c.session
	r.Server = c.server
	c.log.add(r)
}

// ensureConnected connects to random servers until it has opened or resumed a session, or ctx is cancelled.
func (c *client) ensureConnected(ctx context.Context) error {
	for c.nc == nil {
		if err := ctx.Err(); err != nil {
			return err
		}
		c.server = c.servers[c.rng.IntN(len(c.servers))]
		if c.openSession(ctx) != nil {
			c.disconnect()
			await.Sleep(ctx, time.Duration(c.rng.IntN(20))*time.Millisecond) // avoid spinning, since a stopped server refuses connections immediately
		}
	}
	return nil
}

// openSession opens or resumes the session on c.server and restores its watches.
func (c *client) openSession(ctx context.Context) error {
	nc, err := raw.Dial(ctx, c.server, maxClientTimeout)
	if err != nil {
		return err
	}
	c.nc = nc

	call := c.log.now()
	c.setDeadline()
	resp, err := nc.Handshake(wire.ConnectRequest{
		LastZxidSeen: c.zxid, Timeout: int32(requestedTimeout.Milliseconds()), SessionID: c.session, Password: c.password,
	})
	if errors.Is(err, raw.ErrExpired) {
		c.addRecord(record{Kind: kindExpired, Call: call, Return: c.log.now(), Timeout: c.timeout})
		c.forgetSession()
	}
	if err != nil {
		return err
	}

	c.session, c.password = resp.SessionID, resp.Password
	c.timeout = time.Duration(resp.Timeout) * time.Millisecond
	c.addRecord(record{Kind: kindConnect, Call: call, Return: c.log.now(), Timeout: c.timeout})
	return c.restoreWatches()
}

// setDeadline sets a random timeout for the next request, or a one-minute timeout if c.longTimeout is set.
func (c *client) setDeadline() {
	wait := minClientTimeout + time.Duration(c.rng.Int64N(int64(maxClientTimeout-minClientTimeout)))
	if c.longTimeout {
		wait = time.Minute
	}
	_ = c.nc.SetDeadline(time.Now().Add(wait))
}

// restoreWatches restores the watches after a reconnect. Events for missed changes arrive before the reply.
func (c *client) restoreWatches() error {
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

// forgetSession discards the session state without closing the session.
func (c *client) forgetSession() {
	c.session = 0
	c.password = nil
	c.zxid = 0
	clear(c.watched)
}

// disconnect closes the connection but keeps the session.
func (c *client) disconnect() {
	if c.nc != nil {
		_ = c.nc.Close() // requests in flight are abandoned
		c.nc = nil
	}
}

type reply = raw.Reply

// call sends a request and waits for its reply. It drops the connection if it returns an error.
func (c *client) call(op wire.Op, body wire.Record) (reply, error) {
	c.setDeadline()
	r, err := c.nc.Call(op, body, c.onWatchEvent)
	if err == nil && (r.Err == wire.CodeSessionMoved || r.Err == wire.CodeSessionExpired) {
		err = r.Err
	}
	if err != nil {
		c.disconnect()
		return reply{}, err
	}
	c.zxid = max(c.zxid, r.Zxid)
	return r, nil
}

// onWatchEvent records a watch event.
func (c *client) onWatchEvent(r reply) error {
	var e wire.WatcherEvent
	d := wire.NewDecoder(r.Body)
	e.Decode(&d)
	if d.Err() != nil {
		return d.Err()
	}

	delete(c.watched, e.Path)
	now := c.log.now()
	c.addRecord(record{Kind: kindWatchEvent, Path: e.Path, Call: now, Return: now})
	return nil
}
