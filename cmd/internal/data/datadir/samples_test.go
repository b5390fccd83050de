package datadir

import (
	"bytes"
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/apachetest"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/backup"
)

var update = flag.Bool("update", false, "let TestDataDirOfEachZooKeeperVersionCanBeLoaded rewrite testdata/datadir")

const samplesDir = "../../../../testdata/datadir"

// sample describes a data directory written by a real server. Two exports of the tree accompany the directory:
// before.yaml was taken just before some znodes were deleted, and end.yaml is the final state. The file before.zxid
// holds the zxid of the first export.
type sample struct {
	version     string
	members     int // number of ensemble members, or 0 for a standalone server
	config, jvm []string
}

func (s sample) hasDigests() bool { return s.version != "3.4" && s.version != "3.5" }

func samples() []sample {
	return []sample{
		{version: "3.4"},
		{version: "3.5", members: 1},
		{version: "3.6", config: []string{"dataLogDir=./datalog"}, jvm: []string{"-Dzookeeper.snapshot.compression.method=gz", "-Dfile.encoding=US-ASCII"}},
		{version: "3.8", jvm: []string{"-Dzookeeper.snapshot.compression.method=snappy"}},
		{version: "3.9", members: 1},
		{version: "3.10", members: 1},
	}
}

// This test has each ZooKeeper version write a data directory. The tree loaded from that directory must match the
// server's tree. With -update, the directories are saved in testdata.
func TestDataDirOfEachZooKeeperVersionCanBeLoaded(t *testing.T) {
	testkind.SlowOnApache(t)
	needServers(t)

	for _, s := range samples() {
		t.Run(s.version, func(t *testing.T) {
			dir := s.write(t)
			checkSample(t, dir, s.hasDigests())

			if *update && !t.Failed() {
				stored := filepath.Join(samplesDir, s.version)
				require.NoError(t, os.RemoveAll(stored))
				require.NoError(t, os.CopyFS(stored, os.DirFS(dir)))
			}
		})
	}
}

func needServers(t *testing.T) {
	t.Helper()
	testkind.NewestApache(t)
}

// newServers returns Apache servers that take a snapshot about every snapCount transactions.
func newServers(t *testing.T, version string, members, snapCount int) []*apachetest.Server {
	t.Helper()
	jars := "../../../../.cache/others/zookeeper-" + version
	if version == "3.9" || version == "3.10" {
		jars = "../../../../.cache/zookeeper-" + version
	}
	jars, err := filepath.Abs(jars)
	require.NoError(t, err)

	servers, err := apachetest.New(t.TempDir(), jars, members)
	require.NoError(t, err)

	for _, s := range servers {
		s.JVM = []string{
			fmt.Sprint("-Dzookeeper.snapCount=", snapCount), "-Dzookeeper.preAllocSize=1",
			"-Dzookeeper.extendedTypesEnabled=true", "-Dznode.container.checkIntervalMs=200",
		}
		t.Cleanup(s.Kill)
	}
	return servers
}

func waitReady(t *testing.T, s *apachetest.Server) (string, error) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), testwait.Timeout)
	defer cancel()
	return s.WaitReady(ctx)
}

func start(t *testing.T, servers ...*apachetest.Server) {
	t.Helper()
	for _, s := range servers {
		require.NoError(t, s.Start())
	}
	for _, s := range servers {
		if _, err := waitReady(t, s); err != nil {
			t.Fatalf("waiting for the server to start: %v\n%s", err, s.Log())
		}
	}
}

// client wraps a session with methods that fail the test on any error.
type client struct {
	*ops.Conn

	t *testing.T
}

func dial(t *testing.T, s *apachetest.Server) client {
	t.Helper()
	c := testzk.Dial(t, s.Address)
	require.NoError(t, c.AddAuth(t.Context(), ops.Auth{Scheme: "digest", Data: []byte("ann:sample")}))
	return client{c, t}
}

func (c client) create(path, value string, opts ops.CreateOptions) {
	c.t.Helper()
	var data []byte
	if !opts.NullData {
		data = []byte(value)
	}
	_, err := c.Create(c.t.Context(), path, data, opts)
	require.NoError(c.t, err)
}

func (c client) set(path, value string) (zxid int64) {
	c.t.Helper()
	stat, err := c.Set(c.t.Context(), path, []byte(value), ops.Any)
	require.NoError(c.t, err)
	return stat.Mzxid
}

func (c client) multi(steps ...wire.MultiOp) error {
	_, err := c.Multi(c.t.Context(), steps)
	return err
}

func (c client) export() string {
	c.t.Helper()
	require.NoError(c.t, c.Sync(c.t.Context(), "/"))
	return exported(c.t, &backup.Subtree{Conn: c.Conn, Path: "/"})
}

func exported(t testing.TB, tree backup.Tree) string {
	t.Helper()
	var out bytes.Buffer
	_, err := backup.Write(t.Context(), tree, &out, backup.Format{YAML: true}, nil)
	require.NoError(t, err)
	return out.String()
}

func (s sample) write(t *testing.T) string {
	server := newServers(t, s.version, s.members, 20)[0]
	server.Config = append(server.Config, s.config...)
	server.JVM = append(server.JVM, s.jvm...)

	out := t.TempDir()
	save := func(name, text string) {
		require.NoError(t, os.WriteFile(filepath.Join(out, name), []byte(text), 0o600))
	}

	start(t, server)
	s.firstRun(dial(t, server))
	stop(t, server)

	start(t, server)
	writer, deleter := dial(t, server), dial(t, server)
	writer.create("/app/keeper", "", ops.CreateOptions{Ephemeral: true})
	save("before.zxid", fmt.Sprintf("%#x\n", writer.set("/app/config", "v3")))
	save("before.yaml", writer.export())

	deletion := time.Now()
	testwait.Until(t, "the clock has advanced past the last write", func() bool { return time.Since(deletion) > 5*time.Millisecond })
	require.NoError(t, deleter.Delete(t.Context(), "/app/config", ops.Any))
	require.NoError(t, deleter.multi(ops.DeleteOp("/app/jobs/j-0000000000", ops.Any), ops.DeleteOp("/app/jobs/j-0000000001", ops.Any), ops.DeleteOp("/app/jobs", ops.Any)))
	require.NoError(t, deleter.Close())

	for n := range 25 {
		writer.set("/app/counter", strconv.Itoa(100+n))
	}
	// Create znodes until the newest transaction log has several records that no snapshot includes.
	for n := 0; !endsWithTail(t, server); n++ {
		writer.create(fmt.Sprint("/app/last", n), "end", ops.CreateOptions{})
	}
	save("end.yaml", writer.export())
	stop(t, server)

	for _, subdir := range []string{"data/version-2", "datalog/version-2"} {
		err := os.CopyFS(filepath.Join(out, subdir), os.DirFS(filepath.Join(server.Dir, subdir)))
		if !errors.Is(err, os.ErrNotExist) {
			require.NoError(t, err)
		}
	}
	return out
}

// firstRun fills a new server with sample data that covers each type of transaction and znode.
func (s sample) firstRun(c client) {
	t, plain := c.t, ops.CreateOptions{}
	c.create("/app", "", plain)
	c.create("/app/config", "v1", plain)
	c.create("/app/counter", "0", plain)
	c.create("/app/null", "", ops.CreateOptions{NullData: true})
	c.create("/app/größe", "\x00\xff binary", plain)
	c.create("/app/owner", "", ops.CreateOptions{Ephemeral: true})
	c.create("/app/secret", "s", ops.CreateOptions{ACL: []wire.ACL{{Perms: wire.PermAll, Scheme: "auth"}, {Perms: wire.PermRead, Scheme: "world", ID: "anyone"}}})

	c.create("/app/jobs", "", plain)
	c.create("/app/jobs/j-", "first", ops.CreateOptions{Sequential: true})
	c.create("/app/jobs/j-", "second", ops.CreateOptions{Sequential: true})

	c.set("/", "root")
	_, err := c.SetACL(t.Context(), "/app/größe", []wire.ACL{{Perms: wire.PermRead, Scheme: "world", ID: "anyone"}}, ops.Any)
	require.NoError(t, err)

	require.NoError(t, c.multi(ops.CheckOp("/app/config", 0), ops.SetOp("/app/config", []byte("v2"), ops.Any), ops.CreateOp("/app/old", nil, plain)))
	require.ErrorIs(t, c.multi(ops.DeleteOp("/app/config", ops.Any), ops.CheckOp("/app", 99)), ops.ErrBadVersion, "multi")
	_, err = c.Create(t.Context(), "/app", nil, plain)
	require.ErrorIs(t, err, ops.ErrNodeExists, "Create /app")

	require.NoError(t, c.SetQuota(t.Context(), ops.Quota{Path: "/app", SoftZnodes: 1000, SoftBytes: -1, HardZnodes: -1, HardBytes: -1}))
	if s.version != "3.4" {
		c.create("/crate", "", ops.CreateOptions{Container: true})
		c.create("/crate/x", "", plain)
		c.create("/lasting", "", ops.CreateOptions{TTL: 200_000 * time.Hour})
		c.create("/brief", "", ops.CreateOptions{TTL: time.Millisecond})
		testwait.Until(t, "the server deletes /brief", func() bool {
			_, exists, err := c.Exists(t.Context(), "/brief")
			return err == nil && !exists
		})
	}

	for n := range 25 {
		c.set("/app/counter", strconv.Itoa(n))
	}
	require.NoError(t, c.Delete(t.Context(), "/app/old", ops.Any))
	require.NoError(t, c.Close())
}

// endsWithTail reports whether the newest log has at least four create transactions that no snapshot includes.
func endsWithTail(t *testing.T, s *apachetest.Server) bool {
	d := open(t, filepath.Join(s.Dir, "zoo.cfg"))
	creates := 0
	for x, err := range d.transactions(t.Context(), d.logs[len(d.logs)-1:]) {
		if err == nil && len(x.steps) == 1 && strings.HasPrefix(string(x.steps[0].path), "/app/last") {
			creates++
		}
	}
	last := d.logs[len(d.logs)-1]
	return creates >= 4 && d.snapshots[len(d.snapshots)-1].Zxid <= last.Zxid
}

// stop waits until the server has finished writing its snapshots, and then kills it.
func stop(t *testing.T, s *apachetest.Server) {
	t.Helper()
	testwait.Until(t, "the snapshots are complete", func() bool {
		for _, f := range open(t, filepath.Join(s.Dir, "zoo.cfg")).snapshots {
			if _, err := readSnapshot(t.Context(), f, nil); err != nil {
				return false
			}
		}
		return true
	})
	s.Kill()
}
