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
	"github.com/zooctl/zooctl/internal/sys/dns"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/zk/leasetime"
	"github.com/zooctl/zooctl/internal/zk/reserve"
	"github.com/zooctl/zooctl/internal/zk/session"
)

// Default values for the timeouts in [Config].
const (
	DefaultConnectTimeout = 5 * time.Second
	DefaultSessionTimeout = leasetime.DefaultTimeout
)

// Auth holds the credentials for one identity with which a session authenticates.
type Auth struct {
	Scheme string // "digest", or SchemeSASL
	Data   []byte // in the format of the scheme, such as "user:password"; never logged

	// File is the optional source file of Data. It is reread for each connection and, for digest, after a denied
	// request.
	File string `json:",omitempty"`
}

func (a Auth) isSASL() bool { return a.Scheme == SchemeSASL }

func (a Auth) lacksUser() bool { return a.Scheme == "digest" && !slices.Contains(a.Data, ':') }

// Config describes the ensemble and the session.
//
// Each element of Servers is one address. To use a connection string such as "zk1:2181,zk2:2181/app", split it
// into Servers and Chroot with [ParseServers].
//
// Servers may instead have the single element "dns-srv://NAME". The servers are then those in the DNS SRV records
// of NAME, which the session looks up again whenever it reconnects. If that fails, it uses the last known servers.
type Config struct {
	Servers        []string // host:port
	Chroot         string   // "" and "/" mean no chroot
	Auth           []Auth
	Kerberos       *Kerberos     // nil disables Kerberos
	TLS            *TLS          // nil disables TLS
	SessionTimeout time.Duration // requested timeout; the servers may grant a different one

	// ConnectTimeout limits the wait for a server, initially and on each reconnect. It also limits the retries of a
	// throttled request.
	ConnectTimeout time.Duration

	// StartTimeout, if set, makes Dial assume that unavailable servers are still starting, and retry for
	// max(StartTimeout, ConnectTimeout).
	StartTimeout time.Duration

	// Starting is called once, with the connection error, if Dial waits for servers that are starting.
	Starting func(error)

	// NoServer is called repeatedly with the cause once an outage lasts two seconds, and then with nil on recovery.
	// Dial calls it only if Starting is set, and later than that if ConnectTimeout is long.
	NoServer func(error)

	ReadOnly   bool      // reject writes locally, and let Dial fall back to a server in read-only mode
	Name       string    // ensemble name for use in messages
	Trace      io.Writer // receives a line per request: operation, path, duration and outcome, but no values
	Seen       int64     // if not 0, use only servers that have applied this zxid
	MaxBuffer  int       // the servers' jute.maxbuffer in bytes; defaults to [MaxRequest]
	DefaultACL []ACL     // for znodes created without an ACL; for nil, see [Conn.InheritsACL]
	ParentACL  bool      // always copy the parent's ACL, even a public one, instead of using DefaultACL

	// OnMessage, if set, receives warnings, for example about the ACLs of new znodes or about Kerberos
	// tickets. It may be called from any goroutine, and more than once with the same warning.
	OnMessage func(string)

	serverCheck //nolint:unused // package session calls its unexported method
}

// serverCheck lets Config implement [session.Config] without an exported field or method.
type serverCheck = session.ServerCheck //nolint:unused // embedded in Config

// Conn is a ZooKeeper session. It is safe for concurrent use. Most programs need only these methods:
//
//   - read: [Conn.Get], [Conn.Exists], [Conn.Children]; for subtrees, [Conn.Scan]
//   - write: [Conn.Create], [Conn.Set], [Conn.Update], [Conn.Delete], [Conn.Multi]; for subtrees,
//     [Conn.Remove]
//   - ACLs: [Conn.ACL], [Conn.SetACL]
//   - the session: [Conn.Lost], [Conn.Err], [Conn.Close]
type Conn struct {
	// The znode names that recipes have reserved on this session.
	reservations //nolint:unused // package reserve calls its unexported method

	cfg    Config
	zkConn *zk.Conn
	ctx    context.Context // cancelled when the session is closed or lost
	cancel context.CancelFunc
	wg     sync.WaitGroup

	dialTimeout time.Duration // the time that Dial has, which its context may shorten

	// hasNamelessLogin means that a digest secret that was passed to Dial has no user name; see [Conn.CheckACL].
	hasNamelessLogin bool

	knownLogins atomic.Pointer[connectionLogins] // see [Conn.reportedLogins]

	zxid            atomic.Int64 // highest zxid seen in any reply
	eventsReadZxid  atomic.Int64 // all events up to this zxid have been read
	expiry          expiryState
	features        *serverFeatures
	kerberos        *kerberos.Client // nil without Kerberos
	reloader        *credentialReloader
	rotation        passwordRotation
	budget          *readBudget
	watches         watchTable
	reconnects      reconnectLimiter
	traceMu         sync.Mutex // serializes trace lines
	poisonDetector  poisonWriteDetector
	connectionCount atomic.Int32
	lastXid         atomic.Int32
	closing         atomic.Bool // the session is being closed, so do not reconnect

	mu               sync.Mutex
	liveTransport    *zkTransport  // nil while disconnected
	changed          chan struct{} // closed and replaced when the connection state changes
	outageStart      time.Duration // MonotonicNow when the servers last stopped answering, or 0
	pendingCalls     map[int32]*call
	nextServer       int // index of the next server to try, modulo the number of servers
	session          wire.ConnectResponse
	oneShot          oneShotState
	credentials      credentials // used by the most recent connection
	server           string
	fastestHandshake time.Duration    // fastest handshake so far
	serverErrs       map[string]error // each server's failure since the last successful connection
	fatalErr         error            // makes Dial give up early; set only before the first connection
	err              error            // why the session has ended
	lost             chan struct{}    // closed when the session has ended
	endCallbacks     []func()         // called when the session has ended
}

// reservations lets Conn implement [reserve.Session] without an exported field or method.
type reservations = reserve.Table //nolint:unused // embedded in Conn

// Dial opens a session. It fails with [ErrNoServer] if no server opens a session within cfg.ConnectTimeout,
// or as soon as every server has refused several connections. If cfg.StartTimeout is set, Dial keeps
// retrying refused connections until the longer of the two timeouts has passed. The default ConnectTimeout
// starts once a DNS lookup has finished, or after 15 seconds.
func Dial(ctx context.Context, cfg Config) (*Conn, error) {
	if len(cfg.Servers) == 0 {
		return nil, &Error{"connect", "", errors.New("no servers specified")}
	}
	if len(cfg.Servers) > 1 && slices.ContainsFunc(cfg.Servers, dns.IsSRV) {
		return nil, &Error{"connect", "", errSRVInList}
	}
	if cfg.Kerberos != nil && slices.ContainsFunc(cfg.Auth, Auth.isSASL) {
		return nil, &Error{"connect", "", errMultipleSASLIdentities}
	}
	if err := CheckPath(cmp.Or(cfg.Chroot, "/")); err != nil {
		return nil, &Error{"connect", "", fmt.Errorf("the chroot %q: %w", cfg.Chroot, err)}
	}

	cfg.Chroot = strings.TrimSuffix(cfg.Chroot, "/")
	if cfg.ConnectTimeout <= 0 {
		cfg.ConnectTimeout = DefaultConnectTimeout
		dns.AwaitFirst(ctx, cfg.Servers)
	}
	if cfg.MaxBuffer <= 0 {
		cfg.MaxBuffer = MaxRequest
	}
	if cfg.SessionTimeout <= 0 {
		cfg.SessionTimeout = DefaultSessionTimeout
	}

	c := &Conn{
		cfg:          cfg,
		changed:      make(chan struct{}),
		lost:         make(chan struct{}),
		pendingCalls: make(map[int32]*call),
		nextServer:   rand.IntN(1 << 30),
		serverErrs:   make(map[string]error),
		features:     newServerFeatures(),
		budget:       newReadBudget(cfg.MaxBuffer),
		kerberos:     cfg.Kerberos.client(ctx, cfg.OnMessage),
		reloader:     reloaderFor(cfg.TLS, cfg.Auth),
		rotation:     newPasswordRotation(cfg.Auth),

		hasNamelessLogin: slices.ContainsFunc(cfg.Auth, Auth.lacksUser),
	}

	if !await.Sleep(ctx, c.reconnects.firstDelay(cfg.Servers)) {
		return nil, wrapError("connect", strings.Join(cfg.Servers, ","), ctx.Err())
	}

	c.dialTimeout = max(cfg.ConnectTimeout, cfg.StartTimeout)
	if deadline, ok := ctx.Deadline(); ok {
		c.dialTimeout = min(c.dialTimeout, time.Until(deadline))
	}

	c.zxid.Store(cfg.Seen)
	c.ctx, c.cancel = context.WithCancel(context.Background())

	// go-zookeeper sees the ensemble as a single server, and zkTransport chooses the real one.
	lib, _, err := zk.Connect([]string{"ensemble"}, cfg.SessionTimeout,
		// The library sends only pings, and would otherwise keep 3 MB of buffers.
		zk.WithMaxBufferSize(4<<10), zk.WithMaxConnBufferSize(4<<10),
		zk.WithDialer(c.newTransport), zk.WithHostProvider(singleHostProvider{c.ctx}), zk.WithLogger(discardLogger{}), zk.WithLogInfo(false))
	if err != nil {
		c.cancel()
		return nil, &Error{"connect", strings.Join(cfg.Servers, ","), err}
	}
	c.zkConn = lib

	if _, err := c.awaitTransportWithin(ctx, max(cfg.ConnectTimeout, cfg.StartTimeout)); err != nil {
		_ = c.Close() // there is no session yet
		return nil, c.connectError(err)
	}

	if c.onReadOnlyServer() && cfg.OnMessage != nil {
		cfg.OnMessage(c.Server() + " is read-only, because it has no quorum: its data may be old")
	}

	if c.kerberos != nil {
		c.wg.Go(c.renewKerberosTickets)
	}
	c.wg.Go(c.recheckWatchesPeriodically)
	return c, nil
}

// Close closes the session, which deletes its ephemeral znodes. If no server is connected, they exist until
// the session expires.
func (c *Conn) Close() error {
	first := !c.closing.Swap(true)
	c.mu.Lock()
	s := c.liveTransport
	ended := c.err != nil
	c.mu.Unlock()

	var err error
	if s != nil && !ended {
		ctx, cancel := context.WithTimeout(context.Background(), time.Second+3*c.handshakeTime())
		if !c.awaitEarlyClose(ctx, s) {
			_, err = s.roundTrip(ctx, request{op: wire.OpCloseSession})
		}
		cancel()
		if errors.Is(err, errDisconnected) && c.IsClickHouseKeeper() { // Keeper hangs up instead of replying
			err = nil
		}
	}

	c.markEnded(ErrClosed)
	if first {
		c.wg.Go(c.zkConn.Close) // takes up to a second if the library waits for a server
	}
	return wrapError("close", "", err)
}

// markEnded marks the session as closed or lost, and fails its pending calls and watches. Only the first call
// has an effect.
func (c *Conn) markEnded(err error) {
	c.mu.Lock()
	if c.err != nil {
		c.mu.Unlock()
		return
	}

	c.err = err
	c.reconnects.recordSessionEnd(!errors.Is(err, ErrClosed))
	s := c.liveTransport
	c.liveTransport = nil
	close(c.lost)
	close(c.changed)
	c.changed = make(chan struct{})

	calls := c.takeCalls()
	atEnd := c.endCallbacks
	c.endCallbacks = nil
	c.mu.Unlock()

	c.cancel()
	if s != nil {
		s.closeSocket()
	}
	for _, k := range calls {
		k.done <- callOutcome{err: errDisconnected}
	}
	c.watches.cancelAll(err)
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
	ended := c.err != nil
	if !ended {
		c.endCallbacks = append(c.endCallbacks, f)
	}
	c.mu.Unlock()

	if ended {
		f()
	}
}

// takeCalls removes and returns all calls that are waiting for a reply. The caller must hold c.mu.
func (c *Conn) takeCalls() map[int32]*call {
	calls := c.pendingCalls
	c.pendingCalls = make(map[int32]*call)
	return calls
}

// Lost returns a channel that is closed when the session expires or is closed. [Conn.Err] then returns the
// reason.
func (c *Conn) Lost() <-chan struct{} { return c.lost }

// Err returns the reason why the session has ended, or nil.
func (c *Conn) Err() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.err
}

// Cut drops the current connection but keeps the session, which reconnects to the next server. Use it when a
// server stops responding. It does nothing on ClickHouse Keeper, where the session would end with the connection.
//
// Most programs should use package recipes/lease instead.
func (c *Conn) Cut() {
	c.mu.Lock()
	s := c.liveTransport
	canResume := !endsWithConnection(c.session)
	c.mu.Unlock()

	if s != nil && canResume {
		s.disconnect()
	}
}

// Connected reports whether a server is connected.
func (c *Conn) Connected() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.liveTransport != nil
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

// RequestedTimeout returns the session timeout that the client has asked for.
func (c *Conn) RequestedTimeout() time.Duration { return c.cfg.SessionTimeout }

// Seen returns the highest zxid that the session has seen.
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

// handshakeTime returns the duration of the fastest handshake so far, as an estimate for a healthy server.
func (c *Conn) handshakeTime() time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.fastestHandshake
}

// awaitTransport returns the connection to a server. It waits for one up to ConnectTimeout.
func (c *Conn) awaitTransport(ctx context.Context) (*zkTransport, error) {
	return c.awaitTransportWithin(ctx, c.cfg.ConnectTimeout)
}

func (c *Conn) awaitTransportWithin(ctx context.Context, limit time.Duration) (*zkTransport, error) {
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

// singleHostProvider presents the ensemble to go-zookeeper as one server that is always reachable.
// [zkTransport] chooses the real server. Once the session is over, Next reports that all servers have been
// tried, because only then does the library check whether it was closed.
type singleHostProvider struct{ ctx context.Context }

func (singleHostProvider) Init([]string) error    { return nil }
func (singleHostProvider) Len() int               { return 1 }
func (h singleHostProvider) Next() (string, bool) { return "ensemble", h.ctx.Err() != nil }
func (singleHostProvider) Connected()             {}

type discardLogger struct{}

func (discardLogger) Printf(string, ...any) {}
