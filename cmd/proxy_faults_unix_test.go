//go:build unix

package cmd_test

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/testkind"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/localcluster/server"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire"
	"github.com/zooctl/zooctl/ops/wire/wiretest/faultproxy"
)

// proxiedLines end by themselves. "<" starts the text on stdin.
var proxiedLines = []string{
	"get /t/a /t/b /none", "exists /t/a", "ls -R /t", "tree /t", "count /t", "du /t", "find /t --name a", "grep v /t",
	"acl get /t/a", "export /t", "diff /t/a /t/b", "wait /t/a", "create -p /n/m v", "create -s /t/s- v", "set /t/a w",
	"touch /n", "rm /t/b", "rm -r /t", "cp /t /u", "mv /t /u", "acl add /t/a ip:10.0.0.1:r", "update /t/a -- echo w",
	"txn<create /n v\nset /t/a w\n", "counter add /c 1", "queue push /q v", "lock run /t/b -- echo ran",
	"elect run /t/b -- echo ran", "barrier set /n", "latch create /n 1", "group ls /t", "pool init /p",
	"status /t",
}

// faultLab runs command lines through proxies, each on a tree of its own.
type faultLab struct {
	conn  *ops.Conn
	trees atomic.Int32
}

func newFaultLab(t *testing.T) *faultLab {
	return &faultLab{conn: clustertest.Dial(t, clustertest.Embedded(t, 1, func(*server.Config) {}))}
}

// labResult is what a command line has printed and left.
type labResult struct {
	status       int
	stdout, tree string
}

// varying matches ids and times.
var varying = regexp.MustCompile(`[0-9a-f-]{20,}|(?m)^.*(zxid|time|127\.0\.0\.1|\d\d:\d\d:\d\d).*$`)

func (l *faultLab) run(ctx context.Context, t *testing.T, p *faultproxy.Proxy, line string) (r labResult, stderr string) {
	root := fmt.Sprint("/", l.trees.Add(1))
	var txn []wire.MultiOp
	for _, path := range []string{"", "/t", "/t/a", "/t/b"} {
		txn = append(txn, ops.CreateOp(root+path, []byte("v"), ops.CreateOptions{}))
	}
	if _, err := l.conn.Multi(t.Context(), txn); err != nil {
		t.Error(err)
	}
	line, input, _ := strings.Cut(line, "<")
	var complaints strings.Builder
	cmd := exec.CommandContext(ctx, os.Args[0], strings.Fields(line)...)
	cmd.Env = append(os.Environ(), "ZOOCTL_TEST_MAIN=1", "ZOOCTL_SERVERS="+p.Addr+root, "HOME="+t.TempDir(), "XDG_STATE_HOME=", "XDG_CONFIG_HOME=")
	cmd.Stdin, cmd.Stderr = strings.NewReader(input), &complaints
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
	out, _ := cmd.Output()
	for v, err := range l.conn.Scan(t.Context(), root, ops.ScanOptions{Data: true, ACL: true}) {
		if err != nil {
			t.Error(err)
		}
		if v.Stat.EphemeralOwner == 0 { // the others stay for a while if the request that closes the session fails
			r.tree += fmt.Sprintf("%s %q %d %v\n", strings.TrimPrefix(v.Path, root), v.Data, v.Stat.Version, v.ACL)
		}
	}
	return labResult{cmd.ProcessState.ExitCode(), varying.ReplaceAllString(string(out), "*"), varying.ReplaceAllString(r.tree, "*")}, complaints.String()
}

// A command gives the same result as without the fault. Only a write that has lost its connection may end it, with
// the status for an unknown outcome.
func TestEachRequestOfEachCommandMayFail(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	lab := newFaultLab(t)
	for _, line := range proxiedLines {
		t.Run(strings.ReplaceAll(line, "/", ""), func(t *testing.T) {
			t.Parallel()
			plain := faultproxy.New(t, lab.conn.Server(), faultproxy.Rules{})
			want, stderr := lab.run(t.Context(), t, plain, line)
			if want.status != 0 && !strings.Contains(line, "/none") {
				t.Fatalf("without a fault: %+v %s", want, stderr)
			}
			try := func(n int, fate faultproxy.Fate) (write bool) {
				var hit atomic.Int32
				var withWrite atomic.Bool
				p := faultproxy.New(t, lab.conn.Server(), faultproxy.Rules{Request: func(r faultproxy.Request) faultproxy.Fate {
					if r.N != n {
						return faultproxy.Fate{}
					}
					hit.Store(int32(r.Op))
					withWrite.Store(r.WithWrite)
					return fate
				}})
				got, stderr := lab.run(t.Context(), t, p, line)
				op := wire.Op(hit.Load())
				write = op.IsWrite() && op != wire.OpSync && op != wire.OpCloseSession
				unknown := (write || withWrite.Load()) && fate.Code == wire.CodeOK && got.status == 74
				if (got != want && !unknown) || p.Connections.Load() > plain.Connections.Load()+2 {
					t.Errorf("request %d (%v) with %+v, %d connections: %s\ngot  %+v\nwant %+v", n, op, fate, p.Connections.Load(), stderr, got, want)
				}
				return write
			}
			for n := 1; n <= int(plain.Requests.Load()); n++ {
				try(n, faultproxy.Fate{Code: wire.CodeThrottled})
				if try(n, faultproxy.Fate{Cut: true}) {
					try(n, faultproxy.Fate{CutReply: true})
				}
			}
			keeper := faultproxy.New(t, lab.conn.Server(), faultproxy.Keeper(false))
			if got, stderr := lab.run(t.Context(), t, keeper, line); got != want {
				t.Errorf("as on Keeper: %s\ngot  %+v\nwant %+v", stderr, got, want)
			}
		})
	}
}

func TestServerThatClosesEveryConnectionGetsFew(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	const window, most = 5 * time.Second, 20
	services := []string{"watch -r /t", "group join /g", "queue work /q -- true", "elect run /e --rejoin -- true", "semaphore run /s --permits 1 -- true"}
	lab := newFaultLab(t)
	var wg sync.WaitGroup
	defer wg.Wait()
	try := func(line string, rules faultproxy.Rules) {
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		var first time.Time
		var cuts atomic.Int32
		var p atomic.Pointer[faultproxy.Proxy]
		rules.Request = func(faultproxy.Request) faultproxy.Fate {
			if first.IsZero() {
				first = time.Now()
				time.AfterFunc(window, cancel)
			}
			if time.Since(first) >= window {
				return faultproxy.Fate{}
			}
			cuts.Store(p.Load().Connections.Load())
			return faultproxy.Fate{Cut: true}
		}
		p.Store(faultproxy.New(t, lab.conn.Server(), rules))
		got, stderr := lab.run(ctx, t, p.Load(), line)
		if cuts.Load() > most || (ctx.Err() == nil && !slices.Contains([]int{69, 74, 79}, got.status)) {
			t.Errorf("%s: status %d after %d connections: %s", line, got.status, cuts.Load(), stderr)
		}
	}
	for _, line := range slices.Concat(proxiedLines, services) {
		wg.Go(func() { try(line, faultproxy.Rules{}) })
	}
	for _, line := range services { // here each lost connection costs the session
		wg.Go(func() { try(line, faultproxy.Keeper(false)) })
	}
}

// This Keeper has no /keeper/api_version, so each unknown operation costs a session.
func TestLockFallsBackOnAnUnrecognisedKeeper(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	lab := newFaultLab(t)
	rules := faultproxy.Keeper(false)
	rules.Request = func(r faultproxy.Request) faultproxy.Fate { return faultproxy.Fate{Cut: !r.IsOld()} }
	got, stderr := lab.run(t.Context(), t, faultproxy.New(t, lab.conn.Server(), rules), "lock run /l -w 1m -- echo ran")
	if got.status != 0 || got.stdout != "ran\n" {
		t.Errorf("%+v: %s", got, stderr)
	}
}

func TestServerCommandsOnKeeper(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	lab := newFaultLab(t)
	for _, k := range []struct {
		line   string
		status int
		want   string
	}{
		{"config", 0, `1\tparticipant\tk1:9234\t-\n2\tobserver\tk2:9234\t-`},
		{"health -o yaml", 0, `version: "?Keeper 24\.8\.4\.13`},
		{"sessions -o yaml", 0, `(?s)0x7.*\[::1\]:40001.*watches: null`},
		{"doctor", 0, `not checked.*tickTime`},
		{"admin lgif", 0, `first_log_idx`},
		{"admin wchc", 69, `does not know or allow`},
		{"create --ttl 1h /n", 69, `not supported on ClickHouse Keeper`},
		{"txn<create -c /n\n", 69, `not supported on ClickHouse Keeper`},
	} {
		got, stderr := lab.run(t.Context(), t, faultproxy.New(t, lab.conn.Server(), faultproxy.Keeper(true)), k.line)
		if got.status != k.status || !regexp.MustCompile(k.want).MatchString(got.stdout+stderr) {
			t.Errorf("%s: status %d\n%s%s", k.line, got.status, got.stdout, stderr)
		}
	}
}
