//go:build unix

package e2e_test

import (
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/spf13/cobra"
	"golang.org/x/sync/errgroup"

	"github.com/zooctl/zooctl/cmd"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire"
	"github.com/zooctl/zooctl/ops/wire/wiretest/faultproxy"
)

const (
	givenQueue = "zooctl queue push /q old; zooctl queue pop /q; zooctl queue push /q a; zooctl queue push /q b"
	givenDead  = "zooctl queue push /q a; zooctl queue work /q --tries 1 --until-empty -- false || true"
	givenTask  = "zooctl pool submit /p task --id a"
	// The servers would delete the container of the permits at any time.
	givenPermits = "zooctl create -p /s/leases"
)

// taskDetails matches a task's zxid and time, the random part of a worker's name, and the folder that a
// worker leaves to the next leader if its session is lost.
var taskDetails = regexp.MustCompile(`/p/given/me.*\n|(since|took)\\":[\d.]+|\.[a-z2-7]{8}\b`)

// faultLines has a line for each command that writes, and for the usual reads.
var faultLines = []faultLine{
	{text: "get /t/a /t/b /none", status: exit.NotFound},
	{text: "get /t/a"}, {text: "exists /t/a"}, {text: "ls -R /t"}, {text: "tree /t"}, {text: "count /t"}, {text: "du /t"},
	{text: "find /t --name a"}, {text: "grep v /t"}, {text: "acl get /t/a"}, {text: "export /t"}, {text: "diff /t/a /t/b"},
	{text: "wait /t/a"}, {text: "group ls /t"}, {text: "status /t"},

	{text: "create -p /n/m v", mayNotKnow: true},
	{text: "create -s /t/s- v", mayNotKnow: true},
	{text: "mkdir -p /n/m", mayNotKnow: true},
	{text: "set /t/a w", mayNotKnow: true},
	{text: "touch /n", mayNotKnow: true},
	{text: "update /t/a -- echo w", mayNotKnow: true},
	{text: "edit /t/a", mayNotKnow: true},
	{text: "rm /t/b", mayNotKnow: true},
	{text: "rm -r /t"},
	{text: "find /t --name a --delete"},
	{text: "cp /t /u", repeatable: true},
	{text: "mv /t /u", repeatable: true},
	{text: "txn<create /n v\nset /t/a w\n", mayNotKnow: true},
	{text: "import e.yaml /u", before: "zooctl export /t e.yaml", repeatable: true},
	{text: "apply conf /t --prune", before: "mkdir conf; cp w conf/a; cp w conf/c", repeatable: true},
	{text: "undo", before: "zooctl rm -r /t", repeatable: true},
	// ClickHouse Keeper cannot store an ip entry, or another entry beside world:anyone:cdrwa.
	{text: "acl add /t/a digest:bob:AAAAAAAAAAAAAAAAAAAAAAAAAAA=:w", given: "zooctl acl set /t/a world:anyone:ra", mayNotKnow: true},
	{text: "acl set /t/a world:anyone:ra", mayNotKnow: true},
	{text: "acl rm /t/a ip:10.0.0.1", given: "zooctl acl add /t/a ip:10.0.0.1:r", mayNotKnow: true},
	{text: "quota set /t --znodes 5", mayNotKnow: true},
	{text: "quota rm /t", before: "zooctl quota set /t --znodes 5", mayNotKnow: true},

	{text: "lock run /t/b -- echo ran"},
	{text: "lock run /t/b --once-per 1d --history 2 --id me -- echo ran"},
	{text: "lock hold /t/b --pid $$", within: `held=$(%s); eval "$held"; echo ran; zooctl lock release`},
	{text: "lock ask /t/b", beside: "lock run /t/b --id other -- sleep 600", ready: "/t/b", repeatable: true},
	{text: "lock break /t/b", beside: "lock run /t/b --id other -- sleep 600", ready: "/t/b", repeatable: true},
	{text: "semaphore run /s --permits 1 -- echo ran", given: givenPermits},
	{text: "semaphore take /s --id me", given: givenPermits, varies: regexp.MustCompile(`\d{10}`)},
	{text: "semaphore give /s --id me", given: givenPermits + "; zooctl semaphore take /s --id me", repeatable: true},
	{text: "elect run /t/b -- echo ran"},
	{text: "elect resign /t/b", beside: "elect run /t/b --id other -- sleep 600", ready: "/t/b"},
	{text: "group join /t/b me -- echo ran"},
	{text: "barrier set /n", repeatable: true},
	{text: "barrier clear /n", given: "zooctl barrier set /n", repeatable: true},
	{text: "barrier enter /n -n 1", startsOver: true},
	{text: "barrier run /n -n 1 -- echo ran", startsOver: true},
	{text: "latch create /n 1", mayNotKnow: true},
	{text: "latch hit /n", given: "zooctl latch create /n 2", varies: regexp.MustCompile(`:\d+`)},
	{text: "latch wait /n", given: "zooctl latch create /n 1; zooctl latch hit /n"},
	{text: "counter add /c 1", given: "zooctl counter set /c 5", mayNotKnow: true},
	{text: "counter add /c 0", mayNotKnow: true, repeatable: true},
	{text: "counter set /c 5", mayNotKnow: true},
	{text: "counter cas /c 5 6", given: "zooctl counter set /c 5", mayNotKnow: true},
	{text: "counter next /c", varies: regexp.MustCompile(`(?m)^[12]$| [12] `)}, // it skips the number of a lost reply

	{text: "queue push /q v"},
	{text: "queue push /q v --id once -o json", given: "zooctl queue push /q a --id first", varies: regexp.MustCompile(`\d{4}-\d\d-\d\d`)},
	{text: "queue push /q -0<a\x00", given: "zooctl queue push /q a"},
	{text: "queue pop /q", given: givenQueue},
	{text: "queue pop /q --all", given: givenQueue + "; zooctl queue push /q c", repeatable: true},
	{text: "queue work /q --until-empty -- cat", given: "zooctl queue push /q a", startsOver: true},
	{text: "queue clear /q", given: givenQueue},
	{text: "queue dead /q --retry", given: givenDead},
	{text: "queue dead /q --remove", given: givenDead},
	{text: "pool init /p", repeatable: true},
	{text: "pool submit /p task --id b", given: givenTask},
	{text: "pool cancel /p a", given: givenTask, mayNotKnow: true, varies: taskDetails},
	{text: "pool worker /p --name me --until-empty -- cat", given: givenTask, hurries: true, startsOver: true, varies: taskDetails},
	{text: "pool wait /p --text --forget", given: givenTask + "; zooctl pool worker /p --until-empty -- cat", repeatable: true},
	{text: "pool drain /p", given: "zooctl pool init /p", beside: "pool worker /p --name other -- cat", ready: "/p/workers", mayNotKnow: true},
	{text: "pool shard /s key --name me -- tail -f w", service: true, status: 128 + int(syscall.SIGTERM), given: "zooctl create -p /s/key-key; zooctl create /s/members"},

	{text: `proxy --quiet -- "$0" set /t/a w`, within: "%s", mayNotKnow: true},
	{text: "bench /t --connections 1 --znodes 1 --rate 40 --duration 50ms", varies: regexp.MustCompile(`(?m)^([^/]|/t/zooctl-bench-).*\n`), mayNotKnow: true},
	// This server refuses these, but a refusal must not change either.
	{text: "reconfig add server.2=127.0.0.1:1:2:observer;127.0.0.1:3 --force", status: exit.Unavailable, mayNotKnow: true, notOnKeeper: true},
	{text: "reconfig rm 1 --force", status: exit.Unavailable, mayNotKnow: true, notOnKeeper: true},
	{text: "reconfig change --remove 1 --force", within: "zooctl shell -c '%s'", status: exit.Unavailable, mayNotKnow: true, notOnKeeper: true},
	{text: "sessions kill 0x1", status: exit.NotFound},
}

// commandsWithoutALine returns the commands that declare writes, and have no line that writes.
func commandsWithoutALine(c *cobra.Command) (missing []string) {
	for _, sub := range c.Commands() {
		missing = append(missing, commandsWithoutALine(sub)...)
	}
	declared := spec.Of(c)
	writes := func(line faultLine) bool {
		text, _, _ := strings.Cut(line.text, "<")
		found, _, err := c.Root().Find(strings.Fields(text))
		hasFlag := func(flag string) bool { return strings.Contains(text, " --"+flag) }
		return err == nil && found == c && (len(declared.WriteFlags) == 0 || slices.ContainsFunc(declared.WriteFlags, hasFlag))
	}
	if declared.Access >= spec.AccessMayWrite && !slices.ContainsFunc(faultLines, writes) {
		missing = append(missing, c.CommandPath())
	}
	return missing
}

// holds reports whether the line runs a job for as long as it has its session.
func (l faultLine) holds() bool { return strings.Contains(l.text+l.within, "echo ran") }

// fault is what happens to one request.
type fault struct {
	name string
	fate faultproxy.Fate
	ends bool // the session has ended when the client comes back

	// onWrite moves the fault to the next write if the chosen request is a read. The order of concurrent requests
	// varies, so a request number that belonged to a write in one run may belong to a read in the next.
	onWrite bool
}

var (
	faultsOfAnyRequest = []fault{
		{name: "throttled", fate: faultproxy.Fate{Code: wire.CodeThrottled}},
		{name: "lost", fate: faultproxy.Fate{Cut: true}},
	}
	faultsOfAWrite = []fault{
		{name: "moved", fate: faultproxy.Fate{Code: wire.CodeSessionMoved}},
		{name: "reply lost", fate: faultproxy.Fate{CutReply: true}},
		{name: "lost with the session", fate: faultproxy.Fate{Cut: true}, ends: true},
		{name: "reply lost with the session", fate: faultproxy.Fate{CutReply: true}, ends: true},
	}
)

// A command gives the same result as without the fault. Only the loss of a write's connection or of the session may end
// it, with a status that says so.
func TestEachRequestOfEachCommandMayFail(t *testing.T) {
	testkind.Slow(t)
	testkind.SkipIfShort(t)
	t.Parallel()
	if missing := commandsWithoutALine(cmd.Tree()); len(missing) > 0 {
		t.Errorf("these commands write, and need a line in faultLines: %s", strings.Join(missing, ", "))
	}
	lab := newFaultLab(t)
	var lines errgroup.Group
	lines.SetLimit(8) // they mostly wait
	for _, line := range faultLines {
		lines.Go(func() error {
			t.Run(strings.ReplaceAll(line.text, "/", ""), func(t *testing.T) {
				t.Run("faults", func(t *testing.T) { lab.sweep(t, line) })
				t.Run("late replies", func(t *testing.T) { lab.sweepLateReplies(t, line) })
			})
			return nil
		})
	}
	_ = lines.Wait() // they report to t
}

// sweep tries every fault at each write of a line, and at each read the faults of any request: in turn, except at
// night.
func (l *faultLab) sweep(t *testing.T, line faultLine) {
	plain := faultproxy.New(t, l.conn.Server(), faultproxy.Rules{})
	want, stderr := l.run(t.Context(), t, plain, line)
	if want.status != line.status {
		t.Fatalf("without a fault: %+v %s", want, stderr)
	}
	s := baseline{l, line, want, plain.Connections.Load()}
	for n := 1; n <= int(plain.Requests.Load()); n++ {
		write := s.try(t, n, faultsOfAnyRequest[n%2])
		if write || testkind.Nightly() {
			s.try(t, n, faultsOfAnyRequest[1-n%2])
		}
		if write {
			for _, f := range faultsOfAWrite {
				f.onWrite = true
				s.try(t, n, f)
			}
		}
	}
	if line.notOnKeeper {
		return
	}
	keeper := faultproxy.New(t, l.conn.Server(), faultproxy.Keeper(false))
	if got, stderr := l.run(t.Context(), t, keeper, line); got != want {
		t.Errorf("as on Keeper: %s\ngot  %+v\nwant %+v", stderr, got, want)
	}
}

// baseline is a line, and what it does without a fault.
type baseline struct {
	lab         *faultLab
	line        faultLine
	want        labResult
	connections int32
}

// try runs the line with a fault at its request n, and reports whether that is a write.
func (s baseline) try(t *testing.T, n int, f fault) (write bool) {
	var (
		mu  sync.Mutex
		hit faultproxy.Request
	)
	rules := faultproxy.Rules{Request: func(r faultproxy.Request) faultproxy.Fate {
		mu.Lock()
		defer mu.Unlock()
		if r.N < n || hit.N != 0 || (f.onWrite && !changesZnodes(r.Op)) {
			return faultproxy.Fate{}
		}
		hit = r
		return f.fate
	}}
	var strangers atomic.Int32 // clients of other tests, whose ended server had this port
	rules.Connect = func(hello *wire.ConnectRequest) *wire.ConnectResponse {
		if hello.SessionID != 0 && uint64(hello.SessionID-s.lab.conn.SessionID()) >= 1<<16 { // a server numbers its sessions in order
			strangers.Add(1)
		} else if f.ends && hello.SessionID != 0 {
			handle := ops.SessionHandle{Servers: []string{s.lab.conn.Server()}, Session: hello.SessionID, Password: hello.Password, Timeout: s.lab.conn.SessionTimeout()}
			if err := handle.End(t.Context()); err != nil {
				t.Error(err)
			}
		}
		return nil
	}
	p := faultproxy.New(t, s.lab.conn.Server(), rules)
	got, stderr := s.lab.run(t.Context(), t, p, s.line)
	mu.Lock()
	defer mu.Unlock()
	if hit.Op == wire.OpCloseSession || (s.line.hurries && f.fate.Code != wire.CodeThrottled) { // then they stay until the session expires
		got.ephemerals = s.want.ephemerals
	}
	write = changesZnodes(hit.Op)
	admitted, connections := false, s.connections+2+strangers.Load()
	switch got.status {
	case exit.OutcomeUnknown:
		admitted = (write || hit.WithWrite) && f.fate.Code == wire.CodeOK && (s.line.mayNotKnow || f.ends)
	case exit.Lost: // that would hide a write which has been applied, unless it went with the session
		admitted = f.ends && (!f.fate.CutReply || !write || s.line.holds() || s.line.repeatable)
	case s.want.status:
		admitted = f.ends && s.line.startsOver && strings.Contains(stderr, "the session was lost")
	}
	if f.ends {
		connections++ // to make sure that the old session has ended
	}
	if (got != s.want && !admitted) || p.Connections.Load() > connections {
		t.Errorf("request %d (%v %s) %s, %d connections: %s\ngot  %+v\nwant %+v", hit.N, hit.Op, hit.Path, f.name, p.Connections.Load(), stderr, got, s.want)
	}
	return write
}
