package scripttest

import (
	"cmp"
	"context"
	"net"
	"net/netip"
	"os"
	"strings"
	"sync"
	"testing"

	"github.com/zooctl/zooctl/internal/testutil/testkeeper"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testport"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest/faultproxy"
	"github.com/zooctl/zooctl/localcluster"
	"github.com/zooctl/zooctl/localcluster/clustertest"
)

// Ensemble provides the servers for scripts. On the embedded engine, each script gets its own servers. Apache
// ZooKeeper takes seconds to start, so its scripts share three servers. Every script runs in its own chroot.
type Ensemble struct {
	engine      string
	keeper      bool         // each script gets its own ClickHouse Keeper
	keeperFlags string       // if set, replaces that Keeper's feature flags
	shared      string       // connection string of the shared servers; empty on the embedded engine
	inUse       sync.RWMutex // held by scripts that use the shared servers
}

// Start returns an Ensemble that can be used until the test finishes. ZOOCTL_TEST_ENGINE selects the engine
// (default embedded), and ZOOCTL_TEST_DIST the Apache distribution.
func Start(t *testing.T) *Ensemble {
	t.Helper()
	testport.HoldDefaultPort(t)
	e := &Ensemble{engine: cmp.Or(os.Getenv("ZOOCTL_TEST_ENGINE"), "embedded")}
	if e.engine != "embedded" {
		e.shared = startCluster(t, localcluster.Spec{Size: 3, Engine: e.engine, Dist: os.Getenv("ZOOCTL_TEST_DIST")})
	}
	return e
}

// StartKeeper returns an Ensemble that gives each script a real ClickHouse Keeper. That is a single server, even if
// the script asks for three. The clusters that a script starts itself use the embedded engine.
func StartKeeper(t *testing.T) *Ensemble {
	t.Helper()
	testport.HoldDefaultPort(t)
	return &Ensemble{engine: "embedded", keeper: true}
}

// StartOldKeeper is like StartKeeper, but a proxy shows the feature flags of release 26.9, so that clients do without
// persistent watches. No real server of that release is available.
func StartOldKeeper(t *testing.T) *Ensemble {
	t.Helper()
	e := StartKeeper(t)
	e.keeperFlags = "\xff\x72"
	return e
}

// showKeeperFlags is a proxy rule that answers the read of Keeper's feature flags.
func (e *Ensemble) showKeeperFlags(r faultproxy.Request) faultproxy.Fate {
	if r.Op != wire.OpGetData || r.Path != "/keeper/feature_flags" {
		return faultproxy.Fate{}
	}
	return faultproxy.Fate{Body: &wire.GetDataResponse{Data: []byte(e.keeperFlags)}}
}

// acquire returns the connection string of servers that a script can use until its test t finishes.
func (e *Ensemble) acquire(t testing.TB, markers testkind.Markers) string {
	t.Helper()
	switch {
	case e.keeperFlags != "":
		return faultproxy.New(t, testkeeper.Start(t).Addr, faultproxy.Rules{Request: e.showKeeperFlags}).Addr
	case e.keeper:
		return testkeeper.Start(t).Addr
	case e.shared != "":
		// A chroot hides the znodes of other scripts, but commands such as doctor still see their sessions.
		lock := e.inUse.RLocker()
		if markers.Exclusive {
			lock = &e.inUse
		}
		lock.Lock()
		t.Cleanup(lock.Unlock)
		return e.shared
	case markers.Servers == 1:
		return clustertest.Start(t, 1)
	default: // clustertest.Start is cheaper, but its servers do not publish each other's client addresses
		return startCluster(t, localcluster.Spec{Size: markers.Servers})
	}
}

// startCluster runs server processes until the test finishes, and returns their connection string.
func startCluster(t testing.TB, spec localcluster.Spec) string {
	t.Helper()
	for range spec.Size {
		spec.Ports = append(spec.Ports, reservePort(t))
	}

	cluster, status, err := localcluster.Temporary(t.Context(), spec)
	if err != nil {
		t.Fatalf("start the ensemble: %v", err)
	}
	t.Cleanup(func() {
		if err := cluster.Down(context.Background(), false); err != nil {
			t.Errorf("stop the ensemble: %v", err)
		}
	})
	return strings.Join(status.Servers, ",")
}

// reservePort returns a port for another process to listen on.
func reservePort(t testing.TB) int {
	t.Helper()
	l := testport.Listen(t)
	address := l.Addr().String()
	_ = l.Close()

	// A process that another script has just forked keeps the listener open until it calls exec.
	testwait.Until(t, address+" is free", func() bool {
		conn, err := net.Dial("tcp", address)
		if err == nil {
			_ = conn.Close()
		}
		return err != nil
	})
	return int(netip.MustParseAddrPort(address).Port())
}
