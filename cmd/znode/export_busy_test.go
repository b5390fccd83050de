package znode_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire"
	"github.com/zooctl/zooctl/ops/wire/wiretest"
)

// exportFixture runs commands in a temporary directory, through a proxy for a server that has /app/a and /app/b.
type exportFixture struct {
	t     *testing.T
	dir   string
	conn  *ops.Conn
	proxy *wiretest.Proxy

	busy        bool // write to /app/a before each exists request, so that no two scans agree
	refuseWatch bool // answer addWatch as a server before 3.6 does

	prepare func(*exec.Cmd) // adjusts each command; may be nil
}

func newExportFixture(t *testing.T) *exportFixture {
	servers := clustertest.Start(t, 1)
	f := &exportFixture{
		t:     t,
		dir:   t.TempDir(),
		conn:  clustertest.Dial(t, servers),
		proxy: wiretest.NewProxy(t, clustertest.First(servers)),
	}
	cmdtest.Create(t, f.conn, "/app", "/app/a", "/app/b")
	return f
}

// run runs zooctl, checks its exit code, and returns its output.
func (f *exportFixture) run(wantCode int, stdin string, args ...string) string {
	f.t.Helper()
	var output strings.Builder
	cmd := cmdtest.Command(f.t.TempDir(), append([]string{"-z", f.proxy.Addr}, args...)...)
	cmd.Dir = f.dir
	cmd.Stdin = strings.NewReader(stdin)
	cmd.Stdout = &output
	cmd.Stderr = &output
	if f.prepare != nil {
		f.prepare(cmd)
	}

	caught, free := f.proxy.Catch(wire.OpExists)
	require.NoError(f.t, cmd.Start())
	exited := make(chan error, 1)
	go func() { exited <- cmd.Wait() }()

	for {
		select {
		case <-caught:
			if f.busy {
				must.Get(f.conn.Set(f.t.Context(), "/app/a", []byte("new"), ops.Any))(f.t)
			}
			if f.refuseWatch {
				f.proxy.Refuse(wire.OpAddWatch, wire.CodeUnimplemented)
			}

			freeCaught := free
			caught, free = f.proxy.Catch(wire.OpExists)
			freeCaught()
		case <-exited:
			free()
			require.Equal(f.t, wantCode, cmd.ProcessState.ExitCode(), "exit code of %q, which printed %q", args, &output)
			return output.String()
		}
	}
}

func (f *exportFixture) file() string {
	return string(must.Get(os.ReadFile(filepath.Join(f.dir, "app.jsonl")))(f.t))
}

func TestStableExportSetsAWatchOnlyIfTheSubtreeIsBusy(t *testing.T) {
	f := newExportFixture(t)
	f.run(0, "", "export", "/app", "app.jsonl", "--stable")
	assert.Zero(t, f.proxy.Counts()[wire.OpAddWatch], "addWatch requests for a quiet subtree")

	f.busy = true
	f.run(1, "", "export", "/app", "--stable")
	assert.Zero(t, f.proxy.Counts()[wire.OpAddWatch], "addWatch requests for an export to stdout")

	assert.Empty(t, f.run(0, "", "export", "/app", "app.jsonl", "--stable"), "output for a busy subtree")
	assert.Equal(t, 1, f.proxy.Counts()[wire.OpAddWatch], "addWatch requests for a busy subtree")
	assert.Contains(t, f.file(), `"stable":true`, "exported file")
}

func TestStableExportInAShellWatchesOnASeparateSession(t *testing.T) {
	const line = "export /app app.jsonl --stable\n"
	f := newExportFixture(t)
	f.run(0, line, "shell")
	assert.Equal(t, 1, f.proxy.Counts()[wire.OpCloseSession], "sessions for a quiet subtree")

	f.busy = true
	f.run(0, line, "shell")
	assert.Equal(t, 2, f.proxy.Counts()[wire.OpCloseSession], "sessions for a busy subtree")
	assert.Contains(t, f.file(), `"stable":true`, "exported file")
}

func TestQuietExportSaysThatItKeptTheOldFile(t *testing.T) {
	export := []string{"export", "/app", "app.jsonl", "--stable", "--quiet"}
	f := newExportFixture(t)
	f.busy = true
	f.refuseWatch = true
	assert.NotContains(t, f.run(1, "", export...), "was not replaced", "output without an old file")
	old := f.file()

	assert.Contains(t, f.run(1, "", export...), "app.jsonl was not replaced, because this export is not stable", "output")
	assert.Equal(t, old, f.file(), "file after an unstable export")

	f.busy = false
	writeOnly := []wire.ACL{{Scheme: "world", ID: "anyone", Perms: wire.PermWrite}}
	must.Get(f.conn.Create(t.Context(), "/app/secret", nil, ops.CreateOptions{ACL: writeOnly}))(t)
	assert.Contains(t, f.run(77, "", export...), "app.jsonl was not replaced, because 1 znode could not be read", "output")
	assert.Equal(t, old, f.file(), "file after an incomplete export")

	require.NoError(t, f.conn.Delete(t.Context(), "/app/secret", ops.Any))
	assert.Empty(t, f.run(0, "", export...), "output of a successful export")
}
