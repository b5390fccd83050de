package proxy_test

import (
	"crypto/rand"
	"os"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/proxy"
	"github.com/zooctl/zooctl/internal/proxy/fault"
	"github.com/zooctl/zooctl/internal/proxy/traffic"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testport"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

func TestMain(m *testing.M) { os.Exit(clustertest.Main(m)) }

// sessionTimeout is in milliseconds. It is long, because the clients in these tests send no pings.
const sessionTimeout = int32(testwait.SessionTimeout / time.Millisecond)

// fixture runs a proxy and records its events and warnings.
type fixture struct {
	t    *testing.T
	addr string // the proxy's address

	root   string           // the parent of this test's znodes
	direct *wiretest.Client // bypasses the proxy

	mu       sync.Mutex
	events   []traffic.Event
	problems []string
}

// newFixture starts a proxy in front of a real server.
func newFixture(t *testing.T, cfg proxy.Config, rules ...string) *fixture {
	t.Helper()
	servers, _, err := ops.ParseServers(clustertest.Start(t, 1))
	require.NoError(t, err)
	f := startProxy(t, servers[0], cfg, rules...)
	f.root, f.direct = "/"+rand.Text(), wiretest.Connect(t, servers[0], sessionTimeout)
	f.direct.Must(wire.OpCreate, wiretest.Create(f.root, "", 0))
	return f
}

func startProxy(t *testing.T, server string, cfg proxy.Config, texts ...string) *fixture {
	t.Helper()
	var rules []*fault.Rule
	for _, text := range texts {
		rules = append(rules, must.Get(fault.Parse(text))(t))
	}

	listeners := proxy.Listeners{testport.Listen(t)}
	f := &fixture{t: t, addr: listeners.Addresses()[0]}
	cfg.Servers, cfg.Faults = []string{server}, fault.NewInjector(rules, 1)
	cfg.Observe = func(e traffic.Event) {
		f.mu.Lock()
		defer f.mu.Unlock()
		f.events = append(f.events, e)
	}
	cfg.Problem = func(text string) {
		f.mu.Lock()
		defer f.mu.Unlock()
		f.problems = append(f.problems, text)
	}

	p := proxy.Start(listeners, cfg)
	t.Cleanup(func() { p.Close(0) })
	return f
}

func (f *fixture) connect() *wiretest.Client { return wiretest.Connect(f.t, f.addr, sessionTimeout) }

func (f *fixture) dial() *wiretest.Client {
	return must.Get(wiretest.Dial(f.t, f.addr))(f.t)
}

// resume opens a new connection and tries to resume the given client's session on it.
func (f *fixture) resume(old *wiretest.Client) (*wiretest.Client, error) {
	c := f.dial()
	return c, c.Hello(wire.ConnectRequest{Timeout: sessionTimeout, SessionID: old.Resp.SessionID, Password: old.Resp.Password})
}

func (f *fixture) exists(name string) bool {
	f.direct.Must(wire.OpSync, &wire.PathRequest{Path: f.root})
	return f.direct.Call(wire.OpExists, wiretest.Read(f.root+name)).Err == wire.CodeOK
}

// existing returns those of the given znodes that exist on the server.
func (f *fixture) existing(names ...string) []string {
	return slices.DeleteFunc(names, func(name string) bool { return !f.exists(name) })
}

func (f *fixture) create(name string) *wire.CreateRequest {
	return wiretest.Create(f.root+name, "v", 0)
}

func (f *fixture) seen() ([]traffic.Event, []string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.Clone(f.events), slices.Clone(f.problems)
}

// awaitEvent waits for an event of type E for which test returns true, and returns the first one.
func awaitEvent[E traffic.Event](f *fixture, test func(E) bool) (found E) {
	f.t.Helper()
	testwait.Until(f.t, "the proxy reports the event", func() bool {
		events, _ := f.seen()
		return slices.ContainsFunc(events, func(event traffic.Event) (ok bool) {
			found, ok = event.(E)
			return ok && test(found)
		})
	})
	return found
}

func (f *fixture) awaitRequest(name string) *traffic.Request {
	return awaitEvent(f, func(r *traffic.Request) bool { return r.Path == f.root+name })
}

func (f *fixture) awaitState(state traffic.State) *traffic.SessionChange {
	return awaitEvent(f, func(c *traffic.SessionChange) bool { return c.State == state })
}

func requireClosed(t *testing.T, c *wiretest.Client) {
	t.Helper()
	if r, err := c.TryRecv(); err == nil || os.IsTimeout(err) {
		t.Fatalf("read a reply: got %+v, %v; want a closed connection", r, err)
	}
}

func assertReply(t *testing.T, c *wiretest.Client, xid int32, code wire.Code) wiretest.Reply {
	t.Helper()
	r := c.Recv()
	assert.Equal(t, xid, r.Xid, "xid of the next reply")
	assert.Equal(t, code, r.Err, "result of request %d", xid)
	return r
}

func resultCodes(t *testing.T, r wiretest.Reply) (codes []wire.Code) {
	t.Helper()
	var reply wire.MultiResponse
	d := wire.NewDecoder(r.Body)
	reply.Decode(&d)
	require.Equal(t, wire.CodeOK, r.Err, "result of the multi")
	require.NoError(t, d.Err(), "decode the multi's reply")

	for _, result := range reply.Results {
		codes = append(codes, result.Err)
	}
	return codes
}
