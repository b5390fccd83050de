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

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/internal/server"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire/wiretest/faultproxy"
	"github.com/zooctl/zooctl/ops"
)

// faultCase is a command line to run through a fault-injecting proxy. Each run starts with the znodes /t, /t/a and
// /t/b, and with a sample file named "w" in its working directory. The fields that hold scripts use sh syntax.
type faultCase struct {
	text   string // the command line; any text after "<" is sent to stdin
	status int    // the expected exit code

	given      string // a setup script that runs once; the znodes that it creates are copied for each run
	before     string // a setup script that runs before each run
	background string // a command line that runs in the background during each run
	ready      string // the background command is ready once this znode has a child
	wrapper    string // if set, a shell script to run instead, with %s replaced by the command line
	service    bool   // whether to send SIGTERM after the first line of output

	defaultConnectTimeout bool // whether to use zooctl's default connect timeout instead of the long one for tests

	mayBeUnknown    bool           // the command may report an unknown outcome if the connection is lost during a write
	idempotent      bool           // the command is idempotent, so it may report a lost session even if a write was applied
	notOnKeeper     bool           // the command needs an operation that ClickHouse Keeper lacks
	abandonsSession bool           // if the command exits while disconnected, it lets its session expire instead of closing it
	startsOver      bool           // the command may repeat a step after it reports a lost session
	varies          *regexp.Regexp // matches the output and znode data that may differ between runs
}

// isPlain reports whether the test case is a single short-lived command that needs no setup, has stable output
// and runs on any kind of server.
func (c faultCase) isPlain() bool {
	return c.given+c.before+c.background+c.wrapper == "" && !c.service && c.varies == nil && !c.notOnKeeper
}

// faultFixture runs each command in a separate chroot, through a proxy that injects network faults.
type faultFixture struct {
	conn      *ops.Conn
	trees     atomic.Int32
	templates sync.Map // maps each faultCase.given script to the root of the znodes that it created
}

func newFaultFixture(t *testing.T) *faultFixture {
	return &faultFixture{conn: testzk.Dial(t, testzk.Embedded(t, 1, func(*server.Config) {}))}
}

// stopOrphans terminates any processes that the test's commands left running. Call it with defer, so that it runs
// before the test's proxies release their ports.
func stopOrphans(t *testing.T) { cmdtest.StopOrphans(t, filepath.Dir(t.TempDir())) }

// runResult holds a command's exit code and output, and the znodes that exist afterwards.
type runResult struct {
	status       int
	stdout, tree string
	ephemerals   int
}

// varying matches IDs, addresses, chroots and times, which differ between runs.
var varying = regexp.MustCompile(`[0-9a-f-]{20,}|[A-Z2-7]{26}|(?m)^.*(zxid|time|chroot: |127\.0\.0\.1|\d\d:\d\d:\d\d).*$`)

// zooctlOrScript returns a command that runs zooctl with the arguments in "words". If there are no arguments, the
// command runs the given shell script instead.
func zooctlOrScript(ctx context.Context, home, servers, script string, words ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, os.Args[0], words...)
	if len(words) == 0 {
		cmd = exec.CommandContext(ctx, "sh", "-ec", `zooctl() { "$0" "$@"; }; `+script, os.Args[0])
	}
	cmd.Dir, cmd.Env = home, append(cmdtest.Env(home), "ZOOCTL_SERVERS="+servers, "VISUAL=cp w", "TMPDIR="+home)
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
	cmd.WaitDelay = testwait.Timeout
	return cmd
}

func (fx *faultFixture) runScript(t *testing.T, home, servers, script string) {
	out, err := zooctlOrScript(t.Context(), home, servers, script).CombinedOutput()
	assert.NoError(t, err, "setup script %q: %s", script, out)
}

// newTree creates a chroot that contains /t, /t/a, /t/b and any znodes that the setup script creates. It returns the
// path of the chroot.
func (fx *faultFixture) newTree(t *testing.T, given string) (root string) {
	root = fmt.Sprint("/", fx.trees.Add(1))

	var txn []ops.Op
	if given == "" {
		for _, path := range []string{"", "/t", "/t/a", "/t/b"} {
			txn = append(txn, ops.CreateOp(root+path, []byte("v"), ops.CreateOptions{}))
		}
	} else {
		stored, found := fx.templates.Load(given)
		template, _ := stored.(string)
		if !found {
			template = fx.newTree(t, "")
			fx.runScript(t, t.TempDir(), fx.conn.Server()+template, given)
			fx.templates.Store(given, template)
		}
		for v, err := range fx.conn.Scan(t.Context(), template, ops.ScanOptions{Data: true, ACL: true}) {
			assert.NoError(t, err)
			txn = append(txn, ops.CreateOp(root+strings.TrimPrefix(v.Path, template), v.Data, ops.CreateOptions{ACL: v.ACL}))
		}
	}

	for part := range slices.Chunk(txn, 1000) { // a full queue does not fit into one request
		_, err := fx.conn.Multi(t.Context(), part)
		assert.NoError(t, err, "creating the znodes under %s", root)
	}
	return root
}

// startBackground starts the zooctl command in line.background and waits until the znode line.ready has a child.
func (fx *faultFixture) startBackground(t *testing.T, home, root string, line faultCase) (stop func()) {
	ctx, cancel := context.WithCancel(t.Context())
	cmd := zooctlOrScript(ctx, home, fx.conn.Server()+root, "", strings.Fields(line.background)...)
	assert.NoError(t, cmd.Start())
	testwait.Until(t, line.background+" is ready", func() bool {
		names, _, _ := fx.conn.Children(ctx, root+line.ready)
		return len(names) > 0
	})
	return func() {
		cancel()
		_ = cmd.Wait() // ignore the exit code, because the command under test may have stopped the background process
	}
}

func (fx *faultFixture) run(ctx context.Context, t *testing.T, p *faultproxy.Proxy, line faultCase) (r runResult, stderr string) {
	ctx, cancel := context.WithTimeout(ctx, testwait.Timeout)
	defer cancel()

	root, home := fx.newTree(t, line.given), t.TempDir()
	cmdtest.WriteFile(t, filepath.Join(home, "w"), "w\n")
	if line.before != "" {
		p.Requests.Store(math.MinInt32) // faults target positive request numbers, so the setup script gets none
		fx.runScript(t, home, p.Addr+root, line.before)
		p.Requests.Store(0)
		p.Connections.Store(0)
	}

	stopBackground := func() {}
	if line.background != "" {
		stopBackground = fx.startBackground(t, home, root, line)
	}

	text, input, _ := strings.Cut(line.text, "<")
	cmd := zooctlOrScript(ctx, home, p.Addr+root, "", strings.Fields(text)...)
	if line.wrapper != "" {
		cmd = zooctlOrScript(ctx, home, p.Addr+root, fmt.Sprintf(line.wrapper, "zooctl "+text))
	}
	if line.defaultConnectTimeout {
		cmd.Env = append(cmd.Env, cmdtest.DefaultConnectTimeout)
	}
	var errOutput strings.Builder
	cmd.Stdin, cmd.Stderr = strings.NewReader(input), &errOutput

	out := captureStdout(t, cmd, line.service, cancel)
	stopBackground()

	r.tree, r.ephemerals = fx.describe(t, root)
	mask := func(text string) string {
		if line.varies != nil {
			text = line.varies.ReplaceAllString(text, "")
		}
		return varying.ReplaceAllString(text, "*")
	}
	return runResult{cmd.ProcessState.ExitCode(), mask(out), mask(r.tree), r.ephemerals}, errOutput.String()
}

// captureStdout runs cmd and returns its stdout. For a command that runs until it is stopped, set "service" to true.
// captureStdout then calls stop after the first line of output, and returns only that line.
func captureStdout(t *testing.T, cmd *exec.Cmd, service bool, stop func()) string {
	if !service {
		out, _ := cmd.Output() // the caller checks the exit code
		return string(out)
	}

	pipe, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if !assert.NoError(t, err, "starting %q", cmd.Args) {
		return ""
	}

	first, _ := bufio.NewReader(pipe).ReadString('\n')
	stop()
	_, _ = io.Copy(io.Discard, pipe)
	_ = cmd.Wait() // the caller checks the exit code
	return first
}

// describe lists the persistent znodes under root, including their quotas, and counts the ephemeral znodes.
func (fx *faultFixture) describe(t *testing.T, root string) (tree string, ephemerals int) {
	var lines []string
	for _, top := range []string{root, "/zookeeper/quota" + root} {
		if _, exists, err := fx.conn.Exists(t.Context(), top); !exists && err == nil {
			continue
		}
		for v, err := range fx.conn.Scan(t.Context(), top, ops.ScanOptions{Data: true, ACL: true}) {
			switch {
			case err != nil:
				t.Errorf("scanning %s: %v", top, err)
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
