package clustertest

import (
	"context"
	"crypto/tls"
	"errors"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/proxy/fixture"
	"github.com/zooctl/zooctl/internal/sys/reexec"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/localcluster"
	"github.com/zooctl/zooctl/ops"
)

// Ensemble is a ZooKeeper ensemble that is removed when its test finishes. Its methods wait until their
// effect is visible, and fail the test on error. They must be called from the test's goroutine.
//
// Select servers by ID, starting at "1", or as "leader", "followers", "one", "minority", "majority" or "all".
// Without an argument, a method acts on all servers.
//
// When the test finishes, killed, paused and isolated servers are repaired. This happens before the cleanup
// functions that were registered before the fault, so that those can still use their clients.
type Ensemble struct {
	t          testing.TB
	cluster    *localcluster.Cluster
	servers    []string
	tlsServers []string
	hasProxy   *atomic.Bool // shared with the views that For returns

	needsRepair atomic.Bool
}

// Option configures the ensemble that [New] starts.
type Option func(*localcluster.Spec)

// Size sets the number of servers; the default is 1.
func Size(n int) Option { return func(s *localcluster.Spec) { s.Size = n } }

// Tick sets the unit of ZooKeeper's timeouts; the default is 2 s. Session timeouts are 2 to 20 ticks, so with
// a short tick sessions expire within milliseconds.
func Tick(d time.Duration) Option { return func(s *localcluster.Spec) { s.Tick = d } }

// TLS adds a TLS port for clients to each server; see [Ensemble.TLS].
func TLS() Option { return func(s *localcluster.Spec) { s.TLS = true } }

// Fsync makes the servers sync each write to disk, for measurements and timing-sensitive tests.
func Fsync() Option { return func(s *localcluster.Spec) { s.Fsync = true } }

// New starts an ensemble and waits until all its servers are ready. The ensemble is removed when the test
// finishes or the test process exits, even on SIGKILL. TestMain must call [Main].
//
// The environment variables ZOOCTL_TEST_SIZE, ZOOCTL_TEST_TICK, ZOOCTL_TEST_ENGINE and ZOOCTL_TEST_FSYNC set
// defaults for the whole run. Options override them.
func New(t testing.TB, opts ...Option) *Ensemble {
	t.Helper()
	s := specFromEnv(t)
	for _, opt := range opts {
		opt(&s)
	}

	ctx, cancel := context.WithTimeout(context.Background(), testwait.Timeout)
	defer cancel()
	cluster, status, err := localcluster.Temporary(ctx, s)
	if errors.Is(err, reexec.ErrChildNotCalled) {
		t.Fatal("the servers are started from the test binary: add func TestMain(m *testing.M) { os.Exit(clustertest.Main(m)) }")
	}
	if err != nil {
		t.Fatal(err)
	}

	hasProxy := new(atomic.Bool)
	t.Cleanup(func() {
		if !hasProxy.Load() {
			fixture.ReportNoProxy(t)
		}
		ctx, cancel := context.WithTimeout(context.Background(), testwait.Timeout)
		defer cancel()
		if err := cluster.Down(ctx, false); err != nil {
			t.Error(err)
		}
	})

	return &Ensemble{t: t, cluster: cluster, servers: status.Servers, tlsServers: status.Secure, hasProxy: hasProxy}
}

// For returns a view of the ensemble for a subtest. Its methods fail t. When t finishes, the sessions and
// proxies opened through the view are closed, and if it injected a server fault, all servers are repaired.
func (e *Ensemble) For(t testing.TB) *Ensemble {
	return &Ensemble{t: t, cluster: e.cluster, servers: e.servers, tlsServers: e.tlsServers, hasProxy: e.hasProxy}
}

// Servers returns the addresses of the servers as a connection string: host:port,host:port.
func (e *Ensemble) Servers() string { return strings.Join(e.servers, ",") }

// Addresses returns the address of each server.
func (e *Ensemble) Addresses() []string { return append([]string(nil), e.servers...) }

// TLS returns the connection string of the TLS ports, and a client configuration with a certificate that the
// servers trust. The ensemble must have the option [TLS].
func (e *Ensemble) TLS() (servers string, config *tls.Config) {
	e.t.Helper()
	config, err := e.cluster.ClientTLS()
	if err != nil {
		e.t.Fatal(err)
	}
	return strings.Join(e.tlsServers, ","), config
}

// Connect opens a session that is closed when the test finishes. The session timeout defaults to 30s.
func (e *Ensemble) Connect(timeout ...time.Duration) *ops.Conn {
	e.t.Helper()
	return testzk.Dial(e.t, e.Servers(), timeout...)
}

// Kill terminates servers with SIGKILL.
func (e *Ensemble) Kill(servers ...string) { e.t.Helper(); e.injectFault(e.cluster.Kill, servers) }

// Start starts stopped servers with their data.
func (e *Ensemble) Start(servers ...string) { e.t.Helper(); e.runOperation(e.cluster.Start, servers) }

// Restart restarts servers one after the other, so that the ensemble keeps its quorum.
func (e *Ensemble) Restart(servers ...string) {
	e.t.Helper()
	e.runOperation(e.cluster.Restart, servers)
}

// Resume lets paused servers continue.
func (e *Ensemble) Resume(servers ...string) { e.t.Helper(); e.runOperation(e.cluster.Resume, servers) }

// Pause suspends servers with SIGSTOP. Resume and Heal undo it.
func (e *Ensemble) Pause(servers ...string) { e.t.Helper(); e.injectFault(e.cluster.Pause, servers) }

// Isolate cuts the given servers off from all other servers. Clients can still reach them.
func (e *Ensemble) Isolate(servers ...string) {
	e.t.Helper()
	e.injectFault(func(ctx context.Context, servers []string) (localcluster.Status, error) {
		return e.cluster.Isolate(ctx, servers, localcluster.CutOptions{})
	}, servers)
}

// Heal reverts Isolate and Pause. Stopped servers stay stopped.
func (e *Ensemble) Heal() {
	e.t.Helper()
	e.runOperation(func(ctx context.Context, _ []string) (localcluster.Status, error) { return e.cluster.Heal(ctx) }, nil)
}

// Expire expires a session as if its client had been silent for the session timeout.
func (e *Ensemble) Expire(sessionID int64) {
	e.t.Helper()
	e.runOperation(func(ctx context.Context, _ []string) (localcluster.Status, error) {
		return e.cluster.Expire(ctx, sessionID)
	}, nil)
}

// Disconnect closes the connections of a session. The session remains valid, so its client can reconnect.
func (e *Ensemble) Disconnect(sessionID int64) {
	e.t.Helper()
	e.runOperation(func(ctx context.Context, _ []string) (localcluster.Status, error) {
		return e.cluster.Disconnect(ctx, sessionID)
	}, nil)
}

// injectFault applies a server fault and schedules its repair.
func (e *Ensemble) injectFault(operation func(context.Context, []string) (localcluster.Status, error), servers []string) {
	e.t.Helper()
	e.needsRepair.Store(true)
	e.t.Cleanup(func() {
		if e.needsRepair.Swap(false) {
			e.Heal()
			e.Start()
		}
	})
	e.runOperation(operation, servers)
}

// runOperation runs a cluster operation on the given servers, or on all servers if servers is nil. It fails the test on
// error.
func (e *Ensemble) runOperation(operation func(context.Context, []string) (localcluster.Status, error), servers []string) {
	e.t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), testwait.Timeout)
	defer cancel()
	if servers == nil {
		servers = []string{"all"}
	}
	if _, err := operation(ctx, servers); err != nil {
		e.t.Fatal(err)
	}
}
