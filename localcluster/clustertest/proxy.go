package clustertest

import (
	"errors"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/proxy/fault"
	"github.com/zooctl/zooctl/internal/proxy/fixture"
	"github.com/zooctl/zooctl/ops"
)

// Proxy stands between clients and an [Ensemble]. It traces their requests, and disturbs those that a rule names.
type Proxy struct {
	t     testing.TB
	proxy *fixture.Proxy
}

// Proxy starts a proxy that ends with the test. If the test fails, its log gets the end of the trace. Give each
// client a proxy of its own to disturb only some of them.
func (e *Ensemble) Proxy() *Proxy {
	t := e.t
	t.Helper()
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

// Servers returns the connection string of the proxy: host:port,host:port.
func (p *Proxy) Servers() string { return strings.Join(p.Addresses(), ",") }

// Addresses returns the proxy's address for each server.
func (p *Proxy) Addresses() []string { return p.proxy.Addresses() }

// Connect opens a session through the proxy that ends with the test. The session timeout is optional.
func (p *Proxy) Connect(timeout ...time.Duration) *ops.Conn {
	p.t.Helper()
	return Dial(p.t, p.Servers(), timeout...)
}

// TraceLine is a line that 'zooctl proxy' would print. A multi has one for itself, and one for each part.
type TraceLine struct {
	Time             time.Time
	Session          int64 // 0 until the server has named it
	Op, Path, Result string

	text string
}

// String returns the whole line, with its latency and details.
func (l TraceLine) String() string { return l.text }

// Trace returns what has passed so far, without pings. Of a long trace it has about the last 30,000 events.
func (p *Proxy) Trace() (lines []TraceLine) {
	events, _ := p.proxy.Trace(0)
	for _, l := range fixture.Lines(events) {
		lines = append(lines, TraceLine{l.Time, l.Session, l.Op, l.Path, l.Result, l.String()})
	}
	return lines
}

// Fault is a rule of a [Proxy].
type Fault struct {
	t    testing.TB
	rule *fixture.Rule
}

// Fault adds a rule such as "lose-reply create /jobs/* once", in the words of zooctl's proxy. It holds until
// [Fault.Remove] or the end of the test, and fails the test if it has not fired by then.
func (p *Proxy) Fault(rule string) *Fault {
	p.t.Helper()
	return p.add(rule, false)
}

// OptionalFault is [Proxy.Fault] for a rule that need not fire, such as one with a low rate.
func (p *Proxy) OptionalFault(rule string) *Fault {
	p.t.Helper()
	return p.add(rule, true)
}

func (p *Proxy) add(text string, optional bool) *Fault {
	p.t.Helper()
	rule, err := p.proxy.Add(text, optional)
	if bad, ok := errors.AsType[*fault.SyntaxError](err); ok {
		p.t.Fatalf("the rule %q: %s; for example: %s", text, bad.Reason, bad.Example)
	}
	p.t.Cleanup(func() { // before those of earlier clients, whose requests could fire the rule
		p.t.Helper()
		if err := rule.Remove(); err != nil && !p.t.Skipped() {
			p.t.Error(err)
		}
	})
	return &Fault{p.t, rule}
}

// Wait returns when the rule has fired. It ends the test after the timeout, by default 30 s.
func (f *Fault) Wait(timeout ...time.Duration) {
	f.t.Helper()
	limit := fixture.DefaultWait
	for _, d := range timeout {
		limit = d
	}
	if err := f.rule.Wait(f.t.Context(), limit); err != nil {
		f.t.Fatal(err)
	}
}

// Remove ends the rule, and fails the test if it never fired. A delay or a silence that has begun goes on.
func (f *Fault) Remove() {
	f.t.Helper()
	if err := f.rule.Remove(); err != nil {
		f.t.Error(err)
	}
}
