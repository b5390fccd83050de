//go:build linux || darwin

package safeguards_test

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/ptytest"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest/faultproxy"
	"github.com/zooctl/zooctl/ops"
)

// operator simulates a zooctl user by running commands in the test process. The user has four connection contexts.
// "one" and "two" are separate chroots on one ensemble. "protected" and "read-only" use the same chroot as "one", but
// restrict writes.
type operator struct {
	t     *testing.T
	home  string
	other *ops.Conn // an independent client, which sees the two chroots as /one and /two
}

func newOperator(t *testing.T, servers string) *operator {
	t.Helper()
	root, err := testzk.Dial(t, servers).Create(t.Context(), "/gate-", nil, ops.CreateOptions{Sequential: true})
	require.NoError(t, err)
	other, err := ops.Dial(t.Context(), ops.Config{Servers: strings.Split(servers, ","), ConnectTimeout: testwait.Timeout, Chroot: root})
	require.NoError(t, err)
	t.Cleanup(func() { _ = other.Close() })

	o := &operator{t: t, home: t.TempDir(), other: other}
	o.create("/one", "")
	o.create("/two", "")

	for name, rest := range map[string]string{"one": "/one", "two": "/two", "protected": "/one --protected", "read-only": "/one --read-only"} {
		o.mustRun("context add " + name + " -z " + servers + root + rest)
	}
	return o
}

// addProxiedContext adds the context "proxied", which is like "one" but passes each request to rule.
func (o *operator) addProxiedContext(rule func(faultproxy.Request) faultproxy.Fate) {
	o.t.Helper()
	proxy := faultproxy.New(o.t, o.other.Server(), faultproxy.Rules{Request: rule})
	o.mustRun("context add proxied -z " + proxy.Addr + o.other.Absolute("/one"))
}

// resetACLs lets a later test that reuses the ensemble delete the znodes. It changes only ACLs that grant everyone the
// admin permission.
func (o *operator) resetACLs() {
	ctx := context.WithoutCancel(o.t.Context())
	for v, err := range o.other.Scan(ctx, "/", ops.ScanOptions{ACL: true}) {
		if perms := ops.WorldPerms(v.ACL); err == nil && perms&(wire.PermAdmin|wire.PermDelete) == wire.PermAdmin {
			must.Get(o.other.SetACL(ctx, v.Path, wire.WorldACL(), ops.Any))(o.t)
		}
	}
}

func (o *operator) create(path, data string) {
	o.t.Helper()
	must.Get(o.other.Create(o.t.Context(), path, []byte(data), ops.CreateOptions{Parents: true}))(o.t)
}

func (o *operator) writeFile(name, text string) {
	o.t.Helper()
	require.NoError(o.t, os.WriteFile(filepath.Join(o.home, name), []byte(text), 0o600))
}

// A dialog answers a command's confirmation prompts and records the command's output.
type dialog struct {
	answer     string // the answer to every confirmation prompt; if empty, the command runs non-interactively
	atPrompt   bool   // whether to simulate zooctl's interactive shell
	onQuestion func()
	onOutput   func(line string)

	mu        sync.Mutex
	output    strings.Builder // stdout and stderr
	stdout    bytes.Buffer
	questions int
	unread    string // the bytes of the prompt answer that the command has not read yet
}

func (d *dialog) Read(b []byte) (int, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.unread == "" {
		d.questions++
		if d.onQuestion != nil {
			d.onQuestion()
		}
		d.unread = d.answer + "\n"
	}

	n := copy(b, d.unread)
	d.unread = d.unread[n:]
	return n, nil
}

func (d *dialog) Write(b []byte) (int, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.onOutput != nil {
		d.onOutput(string(b))
	}
	return d.output.Write(b)
}

// run runs a command line and returns its exit code. It expands "~" to the home directory.
func (o *operator) run(line string, d *dialog) int {
	if startsChild(line) {
		return o.runProcess(line, d)
	}

	env := o.env()
	a := cmdtest.NewApp(env, io.MultiWriter(d, &d.stdout), d)
	defer a.Shell.Close()
	a.Shell.Interactive = d.atPrompt
	if d.answer != "" {
		a.IO.In, a.IO.CanPrompt = d, true
	}

	words := strings.Fields(line)
	for i := range words {
		words[i] = strings.Replace(words[i], "~", o.home, 1)
	}
	status := a.Run(o.t.Context(), words)

	for _, marker := range []string{"zooctl: ", "hint: ", "[y/N]"} {
		assert.NotContains(o.t, d.stdout.String(), marker, "stdout of %q should carry only the result", line)
	}
	return status
}

func startsChild(line string) bool {
	return strings.HasPrefix(line, "edit ") || (strings.HasPrefix(line, "update ") && strings.Contains(line, " -- "))
}

// env returns the environment variables with which the test runs zooctl.
func (o *operator) env() map[string]string {
	env := cmdtest.InProcessEnv(o.home)
	env["ZOOCTL_CONTEXT"] = "one"
	return env
}

// runProcess runs a command line in a separate process. Commands that start a child need this, because they install
// process-wide signal handlers.
func (o *operator) runProcess(line string, d *dialog) int {
	cmd := exec.Command(os.Args[0], strings.Fields(line)...)
	cmd.Env = []string{
		"ZOOCTL_TEST_MAIN=yes", "GORACE=atexit_sleep_ms=0", "PATH=" + os.Getenv("PATH"),
		"TMPDIR=" + o.home, "EDITOR=echo edited >>",
	}
	for name, value := range o.env() {
		cmd.Env = append(cmd.Env, name+"="+value)
	}

	if d.answer == "" || strings.Contains(line, "--yes") {
		cmd.Stderr = d
		cmd.Run()
		return cmd.ProcessState.ExitCode()
	}

	w := ptytest.Start(o.t, cmd)
	w.Expect("[y/N] ")
	w.Send(d.answer + "\r")
	d.questions++
	return w.Ends()
}

func (o *operator) expectExit(status int, line string, d *dialog) {
	o.t.Helper()
	got := o.run(line, d)
	require.Equal(o.t, status, got, "exit code of %q:\n%s", line, &d.output)
}

func (o *operator) mustRun(line string) {
	o.t.Helper()
	o.expectExit(0, line, &dialog{})
}

// outputOf runs a command line non-interactively, checks its exit code, and returns its combined output.
func (o *operator) outputOf(status int, line string) string {
	o.t.Helper()
	d := &dialog{}
	o.expectExit(status, line, d)
	return d.output.String()
}

// checkMentions runs a command line that must succeed. Its output must contain text if and only if want is true.
func (o *operator) checkMentions(line, text string, want bool) {
	o.t.Helper()
	output := o.outputOf(0, line)
	assert.Equal(o.t, want, strings.Contains(output, text), "whether %q prints %q:\n%s", line, text, output)
}

// znodeState holds the properties of a znode that undo restores.
type znodeState struct {
	data, acl string
	null      bool
}

// snapshot maps the path of each znode to its state.
type snapshot map[string]znodeState

func (o *operator) snapshot() snapshot {
	o.t.Helper()
	require.NoError(o.t, o.other.Sync(o.t.Context(), "/"))
	all := make(snapshot)
	for v, err := range o.other.Scan(o.t.Context(), "/", ops.ScanOptions{Data: true, ACL: true}) {
		require.NoError(o.t, err, "scanning the tree")
		require.NoError(o.t, v.Err, "reading %s", v.Path)
		all[v.Path] = znodeState{string(v.Data), fmt.Sprint(v.ACL), v.Data == nil}
	}
	return all
}

func (s snapshot) differences(other snapshot) []string {
	both := maps.Clone(s)
	maps.Copy(both, other)
	return slices.DeleteFunc(slices.Sorted(maps.Keys(both)), func(path string) bool { return s[path] == other[path] })
}

// requireTree fails the test unless the current znodes match want. The string argument describes the preceding step and
// appears in the failure message.
func (o *operator) requireTree(want snapshot, after string) {
	o.t.Helper()
	got := o.snapshot()
	if paths := got.differences(want); len(paths) > 0 {
		o.t.Fatalf("after %s: %v differ; the first is %+v, want %+v", after, paths, got[paths[0]], want[paths[0]])
	}
}
