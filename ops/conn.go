package ops

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/zooctl/zooctl/internal/auth/kerberos"
	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/callback"
	"github.com/zooctl/zooctl/internal/sys/tcp"
	"github.com/zooctl/zooctl/internal/zk/leasetime"
	"github.com/zooctl/zooctl/ops/wire"
)

// The defaults of a Config.
const (
	DefaultConnectTimeout = 5 * time.Second
	DefaultSessionTimeout = leasetime.DefaultTimeout
)

// Auth is an identity of a session.
type Auth struct {
	Scheme string // "digest", or SchemeSASL
	Data   []byte // in the format of the scheme, such as "user:password"; never logged
	File   string `json:",omitempty"` // if set, where Data has come from; each connection reads it again
}

func (id Auth) isSASL() bool { return id.Scheme == SchemeSASL }

// Config describes the ensemble and the session.
type Config struct {
	Servers        []string // host:port
	Chroot         string   // a path; "" and "/" are none
	Auth           []Auth
	Kerberos       *Kerberos     // nil: no login with Kerberos
	TLS            *TLS          // nil: connections are not encrypted
	SessionTimeout time.Duration // requested; the servers may grant another
	ConnectTimeout time.Duration // limit for the search for a server, at the start and after each loss of the connection, and for repeating a throttled request
	StartTimeout   time.Duration // if longer, the limit for Dial, which then also waits for servers that refuse connections because they are starting
	Starting       func(error)   // called once if Dial waits for servers that are starting, with the reason why none can be used
	NoServer       func(error)   // called again and again, with the reason, once no server could be used for two seconds; then with nil when one can. During Dial, only if Starting is set
	ReadOnly       bool          // refuse writes without sending them; if no other server is left, Dial takes one in read-only mode
	Name           string        // of the ensemble, for messages
	Trace          io.Writer     // gets a line for each request, with operation, path, time and outcome, but without values
	Seen           int64         // use only servers that have applied this transaction; 0 is any
	MaxBuffer      int           // the servers' jute.maxbuffer, in bytes; 0 is [MaxRequest]
	DefaultACL     []wire.ACL    // of znodes that are created without an ACL; nil gives every client all permissions
	ParentACL      bool          // such znodes get the ACL of their parent instead

	// OnMessage, if set, gets warnings about the ACLs of new znodes and about Kerberos tickets, from any
	// goroutine. The same one may come again.
	OnMessage func(string)
	// Deprecated: use OnMessage.
	Warn func(string)
}

// Conn is one session. Several goroutines may use it. Most programs need only these methods:
//
//   - read: [Conn.Get], [Conn.Exists], [Conn.Children]; for subtrees, [Conn.Scan]
//   - write: [Conn.Create], [Conn.Set], [Conn.Update], [Conn.Delete], [Conn.Multi]; for subtrees, [Conn.Remove]
//   - ACLs: [Conn.ACL], [Conn.SetACL]
//   - the session: [Conn.Lost], [Conn.Err], [Conn.Close]
type Conn struct {
	cfg    Config
	lib    *zk.Conn
	ctx    context.Context // ends with the Conn
	cancel context.CancelFunc
	wg     sync.WaitGroup

	zxid           atomic.Int64 // the highest one in any reply
	eventsReadZxid atomic.Int64 // all events up to this zxid have been read
	confirmed      confirmations
	can            *abilities
	kerberos       *kerberos.Client // nil without Kerberos
	renewal        *renewal
	budget         *readBudget
	watches        watchTable
	reconnects     reconnects
	tracing        sync.Mutex // for writing whole lines
	harmful        harmfulWrites
	connections    atomic.Int32
	lastXid        atomic.Int32
	closing        atomic.Bool // the session is being closed, so do not reconnect

	mu          sync.Mutex
	live        *zkTransport  // nil while disconnected
	changed     chan struct{} // closed when live changes, and at the end
	calls       map[int32]*call
	next        int // index of the next server to try
	session     wire.ConnectResponse
	disposal    disposal
	credentials credentials // of the last connection
	server      string
	handshake   time.Duration    // the shortest one so far
	serverErrs  map[string]error // by server: why it could not be used since the last connection
	fatalErr    error            // set before the first connection only: waiting does not help
	err         error            // why the session has ended
	lost        chan struct{}    // closed when the session has ended
	atEnd       []func()         // called when the session has ended
}

// Dial opens a session. It fails with [ErrNoServer] if no server opens one within the
// ConnectTimeout, and earlier if all servers refuse the connection twice. With a StartTimeout it
// waits that long in both cases.
func Dial(ctx context.Context, cfg Config) (*Conn, error) {
	cfg.OnMessage = callback.Or(cfg.OnMessage, cfg.Warn)
	if len(cfg.Servers) == 0 {
		return nil, &Error{"connect", "", errors.New("no servers are given")}
	}
	if cfg.Kerberos != nil && slices.ContainsFunc(cfg.Auth, Auth.isSASL) {
		return nil, &Error{"connect", "", errTwoSASL}
	}
	if err := CheckPath(cmp.Or(cfg.Chroot, "/")); err != nil {
		return nil, &Error{"connect", "", fmt.Errorf("the chroot %q: %w", cfg.Chroot, err)}
	}
	cfg.Chroot = strings.TrimSuffix(cfg.Chroot, "/")
	if cfg.ConnectTimeout <= 0 {
		cfg.ConnectTimeout = DefaultConnectTimeout
	}
	if cfg.MaxBuffer <= 0 {
		cfg.MaxBuffer = MaxRequest
	}
	if cfg.SessionTimeout <= 0 {
		cfg.SessionTimeout = DefaultSessionTimeout
	}
	c := &Conn{
		cfg: cfg, changed: make(chan struct{}), lost: make(chan struct{}), calls: make(map[int32]*call),
		next: rand.IntN(len(cfg.Servers)), serverErrs: make(map[string]error),
		can: newAbilities(), budget: newReadBudget(cfg.MaxBuffer), kerberos: cfg.Kerberos.client(cfg.OnMessage),
		renewal: renewalOf(cfg.TLS, cfg.Auth),
	}
	if !await.Pause(ctx, c.reconnects.firstDelay(cfg.Servers)) {
		return nil, wrapError("connect", strings.Join(cfg.Servers, ","), ctx.Err())
	}
	c.zxid.Store(cfg.Seen)
	c.ctx, c.cancel = context.WithCancel(context.Background())
	lib, _, err := zk.Connect([]string{"ensemble"}, cfg.SessionTimeout,
		zk.WithDialer(c.newTransport), zk.WithHostProvider(oneHost{c.ctx}), zk.WithLogger(discardLogger{}), zk.WithLogInfo(false))
	if err != nil {
		c.cancel()
		return nil, &Error{"connect", strings.Join(cfg.Servers, ","), err}
	}
	c.lib = lib
	if _, err := c.awaitFor(ctx, max(cfg.ConnectTimeout, cfg.StartTimeout)); err != nil {
		_ = c.Close() // there is no session yet
		return nil, c.connectError(err)
	}
	if c.onReadOnlyServer() && cfg.OnMessage != nil {
		cfg.OnMessage(c.Server() + " is read-only, because it has no quorum: its data may be old")
	}
	if c.kerberos != nil {
		c.wg.Go(c.renewTickets)
	}
	return c, nil
}

// connectError returns the reason why no server could be used.
func (c *Conn) connectError(err error) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	where := strings.Join(c.cfg.Servers, ",")
	foreign, why := 0, error(nil)
	for _, s := range c.cfg.Servers {
		r := c.serverErrs[s]
		if errors.Is(r, ErrNotZooKeeper) {
			foreign++
		}
		silent := tcp.IsRefused(r) && !isKerberos(r) // other errors say more
		if r != nil && !silent && len(c.cfg.Servers) > 1 {
			r = fmt.Errorf("%s: %w", s, r)
		}
		if why == nil || (r != nil && !silent) {
			why = r
		}
	}
	switch {
	case c.err != nil && !errors.Is(c.err, ErrClosed):
		return wrapError("connect", where, c.err)
	case foreign == len(c.cfg.Servers):
		return wrapError("connect", where, ErrNotZooKeeper)
	case isKerberos(why) && !errors.Is(err, context.Canceled):
		return wrapError("connect", where, why)
	case why != nil && !errors.Is(err, context.Canceled):
		return wrapError("connect", where, fmt.Errorf("%w: %w", ErrNoServer, why))
	case errors.Is(err, ErrConnLost):
		err = ErrNoServer
	}
	return wrapError("connect", where, err)
}

// Close closes the session, which deletes its ephemeral znodes. If no server is connected, they exist until
// the session expires.
func (c *Conn) Close() error {
	first := !c.closing.Swap(true)
	c.mu.Lock()
	s, over := c.live, c.err != nil
	c.mu.Unlock()
	var err error
	if s != nil && !over {
		ctx, cancel := context.WithTimeout(context.Background(), time.Second+3*c.handshakeTime())
		if !c.awaitEarlyClose(ctx, s) {
			_, err = s.roundTrip(ctx, request{op: wire.OpCloseSession})
		}
		cancel()
	}
	c.markEnded(ErrClosed)
	if first {
		c.wg.Go(c.lib.Close) // takes up to a second if the library waits for a server
	}
	return wrapError("close", "", err)
}

// markEnded marks the session as ended. The first reason stays.
func (c *Conn) markEnded(err error) {
	c.mu.Lock()
	if c.err != nil {
		c.mu.Unlock()
		return
	}
	c.err = err
	c.reconnects.end(!errors.Is(err, ErrClosed))
	s := c.live
	c.live = nil
	close(c.lost)
	close(c.changed)
	c.changed = make(chan struct{})
	calls, atEnd := c.takeCalls(), c.atEnd
	c.atEnd = nil
	c.mu.Unlock()
	c.cancel()
	if s != nil {
		s.shut()
	}
	for _, k := range calls {
		k.done <- outcome{err: errCut}
	}
	c.watches.end(err)
	for _, f := range atEnd {
		f()
	}
}

// AtEnd registers f to be called when the session ends: before Close returns, when the loss is noticed, or at
// once if the session has already ended. f must not block.
//
// Most programs want [Conn.Lost].
func (c *Conn) AtEnd(f func()) {
	c.mu.Lock()
	over := c.err != nil
	if !over {
		c.atEnd = append(c.atEnd, f)
	}
	c.mu.Unlock()
	if over {
		f()
	}
}

func (c *Conn) takeCalls() map[int32]*call {
	calls := c.calls
	c.calls = make(map[int32]*call)
	return calls
}

// Lost is closed when the session has ended; Err then returns the reason.
func (c *Conn) Lost() <-chan struct{} { return c.lost }

// Err returns the reason why the session has ended, or nil.
func (c *Conn) Err() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.err
}

// Cut closes the connection, so that the session moves to another server. Callers use it after a timeout.
//
// Most programs want package recipes/lease, which is built on it.
func (c *Conn) Cut() {
	c.mu.Lock()
	s := c.live
	c.mu.Unlock()
	if s != nil {
		s.closeWithError()
	}
}

// Connected reports whether a server is connected.
func (c *Conn) Connected() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.live != nil
}

// Changed returns a channel that is closed when Connected changes or the session ends.
func (c *Conn) Changed() <-chan struct{} {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.changed
}

// SessionID returns the session's id.
func (c *Conn) SessionID() int64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.session.SessionID
}

// SessionTimeout returns the timeout that the servers have granted.
func (c *Conn) SessionTimeout() time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	return time.Duration(c.session.Timeout) * time.Millisecond
}

// Seen returns the highest zxid in a reply.
func (c *Conn) Seen() int64 { return c.zxid.Load() }

// Password returns the password with which another client can resume the session.
func (c *Conn) Password() []byte {
	c.mu.Lock()
	defer c.mu.Unlock()
	return append([]byte(nil), c.session.Password...)
}

// Server returns the last connected server.
func (c *Conn) Server() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.server
}

// handshakeTime returns how long healthy servers take to grant the session.
func (c *Conn) handshakeTime() time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.handshake
}

// awaitTransport returns the connection to a server. It waits for one up to ConnectTimeout.
func (c *Conn) awaitTransport(ctx context.Context) (*zkTransport, error) {
	return c.awaitFor(ctx, c.cfg.ConnectTimeout)
}

func (c *Conn) awaitFor(ctx context.Context, limit time.Duration) (*zkTransport, error) {
	var timeout <-chan time.Time
	for {
		c.mu.Lock()
		s := c.usableTransport()
		err := c.err
		changed := c.changed
		fatalErr := c.fatalErr
		c.mu.Unlock()
		switch {
		case err != nil:
			return nil, err
		case s != nil:
			return s, nil
		case fatalErr != nil:
			return nil, ErrNoServer
		}
		if timeout == nil {
			t := time.NewTimer(limit)
			defer t.Stop()
			timeout = t.C
		}
		select {
		case <-changed:
		case <-timeout:
			return nil, ErrConnLost
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

// oneHost makes the library believe that the ensemble is one server that is always reachable. [zkTransport]
// chooses the real server. After the end of the session, oneHost reports that all servers have been tried,
// because only then does the library check whether it was closed.
type oneHost struct{ ctx context.Context }

func (oneHost) Init([]string) error    { return nil }
func (oneHost) Len() int               { return 1 }
func (h oneHost) Next() (string, bool) { return "ensemble", h.ctx.Err() != nil }
func (oneHost) Connected()             {}

type discardLogger struct{}

func (discardLogger) Printf(string, ...any) {}
