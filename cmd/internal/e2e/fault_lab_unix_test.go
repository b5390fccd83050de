//go:build unix

package e2e_test

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/localcluster/server"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire/wiretest/faultproxy"
)

// faultLine is a command line that runs through a proxy. It finds the znodes /t, /t/a and /t/b, and in its folder a
// file w. The scripts are for sh.
type faultLine struct {
	text   string // "<" starts the text on stdin
	status int

	given   string // a script whose znodes the line finds; it runs once, and they are copied
	before  string // a script that runs before the line each time
	beside  string // a line that runs beside it, from the time that the znode ready has a child
	ready   string
	within  string // a script around the line, which is its %s
	service bool   // it gets SIGTERM when it has printed a line

	mayNotKnow  bool           // it does not find out the outcome of a write whose connection is lost
	repeatable  bool           // it is safe to run again, so it may report a lost session although a write was applied
	notOnKeeper bool           // it needs an operation that ClickHouse Keeper lacks
	hurries     bool           // if it ends between two connections, it leaves its session to expire
	startsOver  bool           // after the loss of its session it may do a step again, and says that it was lost
	varies      *regexp.Regexp // what a fault may change in its output and its znodes
}

// isPlain reports whether the line runs by itself, and with the usual result.
func (l faultLine) isPlain() bool {
	return l.given+l.before+l.beside+l.within == "" && !l.service && l.varies == nil && !l.notOnKeeper
}

// faultLab runs command lines through proxies, each on a tree of its own.
type faultLab struct {
	conn   *ops.Conn
	trees  atomic.Int32
	models sync.Map // by faultLine.given: the root of its znodes
}

func newFaultLab(t *testing.T) *faultLab {
	return &faultLab{conn: clustertest.Dial(t, clustertest.Embedded(t, 1, func(*server.Config) {}))}
}

// labResult is what a command line has printed and left.
type labResult struct {
	status       int
	stdout, tree string
	ephemerals   int
}

// varying matches ids and times.
var varying = regexp.MustCompile(`[0-9a-f-]{20,}|[A-Z2-7]{26}|(?m)^.*(zxid|time|127\.0\.0\.1|\d\d:\d\d:\d\d).*$`)

// labCommand returns a line or, if it has no words, a script.
func labCommand(ctx context.Context, home, servers, script string, words ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, os.Args[0], words...)
	if len(words) == 0 {
		cmd = exec.CommandContext(ctx, "sh", "-ec", `zooctl() { "$0" "$@"; }; `+script, os.Args[0])
	}
	cmd.Dir, cmd.Env = home, append(cmdtest.Env(home), "ZOOCTL_SERVERS="+servers, "VISUAL=cp w", "TMPDIR="+home)
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
	cmd.WaitDelay = clustertest.Patience
	return cmd
}

func (l *faultLab) runScript(t *testing.T, home, servers, script string) {
	if out, err := labCommand(t.Context(), home, servers, script).CombinedOutput(); err != nil {
		t.Errorf("%s: %v: %s", script, err, out)
	}
}

// newTree returns the root of new znodes, which are those that every line finds and those of the script given.
func (l *faultLab) newTree(t *testing.T, given string) (root string) {
	root = fmt.Sprint("/", l.trees.Add(1))
	var txn []ops.Op
	if given == "" {
		for _, path := range []string{"", "/t", "/t/a", "/t/b"} {
			txn = append(txn, ops.CreateOp(root+path, []byte("v"), ops.CreateOptions{}))
		}
	} else {
		stored, found := l.models.Load(given)
		model, _ := stored.(string)
		if !found {
			model = l.newTree(t, "")
			l.runScript(t, t.TempDir(), l.conn.Server()+model, given)
			l.models.Store(given, model)
		}
		for v, err := range l.conn.Scan(t.Context(), model, ops.ScanOptions{Data: true, ACL: true}) {
			if err != nil {
				t.Error(err)
			}
			txn = append(txn, ops.CreateOp(root+strings.TrimPrefix(v.Path, model), v.Data, ops.CreateOptions{ACL: v.ACL}))
		}
	}
	if _, err := l.conn.Multi(t.Context(), txn); err != nil {
		t.Error(err)
	}
	return root
}

// startBeside returns when the other line is ready.
func (l *faultLab) startBeside(t *testing.T, home, root string, line faultLine) (stop func()) {
	ctx, cancel := context.WithCancel(t.Context())
	cmd := labCommand(ctx, home, l.conn.Server()+root, "", strings.Fields(line.beside)...)
	if err := cmd.Start(); err != nil {
		t.Error(err)
	}
	clustertest.Until(t, line.beside+" is ready", func() bool {
		names, _, _ := l.conn.Children(ctx, root+line.ready)
		return len(names) > 0
	})
	return func() {
		cancel()
		_ = cmd.Wait() // the line may have ended it
	}
}

func (l *faultLab) run(ctx context.Context, t *testing.T, p *faultproxy.Proxy, line faultLine) (r labResult, stderr string) {
	ctx, cancel := context.WithTimeout(ctx, clustertest.Patience)
	defer cancel()
	root, home := l.newTree(t, line.given), t.TempDir()
	cmdtest.WriteFile(t, filepath.Join(home, "w"), "w\n")
	if line.before != "" {
		p.Requests.Store(math.MinInt32) // so that no rule meets them
		l.runScript(t, home, p.Addr+root, line.before)
		p.Requests.Store(0)
		p.Connections.Store(0)
	}
	stopBeside := func() {}
	if line.beside != "" {
		stopBeside = l.startBeside(t, home, root, line)
	}
	text, input, _ := strings.Cut(line.text, "<")
	cmd := labCommand(ctx, home, p.Addr+root, "", strings.Fields(text)...)
	if line.within != "" {
		cmd = labCommand(ctx, home, p.Addr+root, fmt.Sprintf(line.within, "zooctl "+text))
	}
	var complaints strings.Builder
	cmd.Stdin, cmd.Stderr = strings.NewReader(input), &complaints
	out := labOutput(t, cmd, line.service, cancel)
	stopBeside()
	r.tree, r.ephemerals = l.describe(t, root)
	mask := func(text string) string {
		if line.varies != nil {
			text = line.varies.ReplaceAllString(text, "")
		}
		return varying.ReplaceAllString(text, "*")
	}
	return labResult{cmd.ProcessState.ExitCode(), mask(out), mask(r.tree), r.ephemerals}, complaints.String()
}

// labOutput runs cmd. Of a service it returns only the first line, after which it calls stop.
func labOutput(t *testing.T, cmd *exec.Cmd, service bool, stop func()) string {
	if !service {
		out, _ := cmd.Output() // the caller reads the status
		return string(out)
	}
	pipe, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		t.Error(err)
		return ""
	}
	first, _ := bufio.NewReader(pipe).ReadString('\n')
	stop()
	_, _ = io.Copy(io.Discard, pipe)
	_ = cmd.Wait() // likewise
	return first
}

// describe returns the persistent znodes of a tree and of its quotas, and counts the others.
func (l *faultLab) describe(t *testing.T, root string) (tree string, ephemerals int) {
	var lines []string
	for _, top := range []string{root, "/zookeeper/quota" + root} {
		if _, exists, err := l.conn.Exists(t.Context(), top); !exists && err == nil {
			continue
		}
		for v, err := range l.conn.Scan(t.Context(), top, ops.ScanOptions{Data: true, ACL: true}) {
			switch {
			case err != nil:
				t.Error(err)
			case v.Stat.EphemeralOwner != 0:
				ephemerals++
			default:
				lines = append(lines, fmt.Sprintf("%s %q %d %v\n", strings.Replace(v.Path, root, "", 1), v.Data, v.Stat.Version, v.ACL))
			}
		}
	}
	slices.Sort(lines)
	return strings.Join(lines, ""), ephemerals
}
