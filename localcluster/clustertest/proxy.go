package clustertest

import (
	"context"
	"errors"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/proxy/fault"
	"github.com/zooctl/zooctl/internal/proxy/fixture"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/ops"
)

// Proxy sits between clients and an [Ensemble]. It traces requests and injects faults into the requests that
// match a rule.
type Proxy struct {
	t     testing.TB
	proxy *fixture.Proxy
}

// Proxy starts a proxy that is closed when the test finishes. If the test fails, the tail of the trace is
// written to the test log. To inject faults for only some clients, give each client its own proxy.
//
// Under 'zooctl cluster run --sweep', the clients of the proxy also get the faults of the sweep.
func (e *Ensemble) Proxy() *Proxy {
	t := e.t
	t.Helper()
	e.hasProxy.Store(true)

	seed, err := fault.DefaultSeed(os.Getenv)
	if err != nil {
		t.Fatal(err)
	}

	p, err := fixture.Start(e.servers, "", seed)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		t.Helper()
		p.Close()
		if t.Failed() {
			t.Log(p.Report())
		}
	})

	return &Proxy{t, p}
}

// For returns a view of the proxy for a subtest. Rules added through the view are checked and removed when t
// finishes, and they fail only t. Its trace starts at this call. Sessions and znodes are kept.
//
// A rule applies to all clients of the proxy, so parallel subtests each need their own proxy; see
// [Ensemble.For].
func (p *Proxy) For(t testing.TB) *Proxy {
	t.Helper()
	view := p.proxy.Subtest()
	t.Cleanup(func() {
		t.Helper()
		if t.Failed() {
			t.Log(view.Report())
		}
	})
	return &Proxy{t, view}
}

// Servers returns the connection string of the proxy: host:port,host:port.
func (p *Proxy) Servers() string { return strings.Join(p.Addresses(), ",") }

// Addresses returns the proxy's address for each server.
func (p *Proxy) Addresses() []string { return p.proxy.Addresses() }

// Connect opens a session through the proxy and closes it when the test finishes. The session timeout
// defaults to 30s.
func (p *Proxy) Connect(timeout ...time.Duration) *ops.Conn {
	p.t.Helper()
	return testzk.Dial(p.t, p.Servers(), timeout...)
}

// TraceLine is a line that 'zooctl proxy' would print. A multi request produces one line, plus one for each
// of its operations.
type TraceLine struct {
	Time             time.Time
	Session          int64 // 0 until the server has assigned a session ID
	Op, Path, Result string

	text string
}

// String returns the whole line, with its latency and details.
func (l TraceLine) String() string { return l.text }

// Trace returns the traffic so far, excluding pings. Only about the last 30,000 events are kept.
func (p *Proxy) Trace() (lines []TraceLine) {
	events, _ := p.proxy.Trace(0)
	for _, l := range fixture.TraceLines(events) {
		lines = append(lines, TraceLine{l.Time, l.Session, l.Op, l.Path, l.Result, l.String()})
	}
	return lines
}

// Fault is a fault injection rule installed on a [Proxy].
type Fault struct {
	t    testing.TB
	rule *fixture.Rule
}

// Fault adds a rule in the syntax of zooctl's proxy, such as "lose-reply create /jobs/* at 1". The rule is
// active until [Fault.Remove] or the end of the test, and fails the test if it has not fired by then.
//
// A rule added by the test function does not affect cleanup functions. Their requests do not trigger it, and
// any delay, silence or outage that it started stops before they run.
func (p *Proxy) Fault(rule string) *Fault {
	p.t.Helper()
	return p.addRule(rule, false)
}

// OptionalFault is [Proxy.Fault] for a rule that need not fire, such as one with a low rate.
func (p *Proxy) OptionalFault(rule string) *Fault {
	p.t.Helper()
	return p.addRule(rule, true)
}

func (p *Proxy) addRule(text string, optional bool) *Fault {
	p.t.Helper()
	rule, err := p.proxy.Add(ruleContext(p.t), text, optional)
	if bad, ok := errors.AsType[*fault.SyntaxError](err); ok {
		p.t.Fatalf("invalid fault rule %q: %s; for example: %s", text, bad.Reason, bad.Example)
	}

	p.t.Cleanup(func() {
		p.t.Helper()
		rule.Cancel()
		if err := rule.Remove(); err != nil && !p.t.Skipped() {
			p.t.Error(err)
		}
	})

	return &Fault{p.t, rule}
}

// ruleContext returns a context that is cancelled just before t's cleanup functions run. The context is never
// cancelled if they are already running, or if t does not implement Context.
func ruleContext(t testing.TB) (ctx context.Context) {
	defer func() {
		// A hand-written TB often embeds a nil interface, so that the methods it omits panic.
		if recover() != nil || ctx == nil || ctx.Err() != nil {
			ctx = context.Background()
		}
	}()
	return t.Context()
}

// Wait blocks until the rule has fired. It fails the test after the timeout, which defaults to 30s.
func (f *Fault) Wait(timeout ...time.Duration) {
	f.t.Helper()
	limit := fixture.DefaultWaitTimeout
	for _, d := range timeout {
		limit = d
	}
	if err := f.rule.Wait(f.t.Context(), limit); err != nil {
		f.t.Fatal(err)
	}
}

// Remove removes the rule and fails the test if a required rule never fired. A delay, silence or outage that is
// already in progress continues.
func (f *Fault) Remove() {
	f.t.Helper()
	if err := f.rule.Remove(); err != nil {
		f.t.Error(err)
	}
}
