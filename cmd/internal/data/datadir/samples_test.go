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

	"github.com/zooctl/zooctl/internal/testutil/apachetest"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/backup"
	"github.com/zooctl/zooctl/ops/wire"
)

var update = flag.Bool("update", false, "let TestServersWriteSamples rewrite testdata/datadir")

const samplesDir = "../../../../testdata/datadir"

// sample is a folder with the files of a real server, and with its exports: before.yaml at the zxid in
// before.zxid, which is just before an accident, and end.yaml.
type sample struct {
	version     string
	members     int // 0 is standalone; an ensemble has two epochs
	config, jvm []string
}

func (s sample) hasDigests() bool { return s.version >= "3.6" }

func samples() []sample {
	return []sample{
		{version: "3.4"},
		{version: "3.5", members: 1},
		{version: "3.6", config: []string{"dataLogDir=./datalog"}, jvm: []string{"-Dzookeeper.snapshot.compression.method=gz", "-Dfile.encoding=US-ASCII"}},
		{version: "3.8", jvm: []string{"-Dzookeeper.snapshot.compression.method=snappy"}},
		{version: "3.9", members: 1},
	}
}

// TestServersWriteSamples has each version write a sample. With -update it replaces the stored ones.
func TestServersWriteSamples(t *testing.T) {
	testkind.SlowOnApache(t)
	needServers(t)
	for _, s := range samples() {
		t.Run(s.version, func(t *testing.T) {
			dir := s.write(t)
			checkSample(t, dir, s.hasDigests())
			if *update && !t.Failed() {
				stored := filepath.Join(samplesDir, s.version)
				must(t, os.RemoveAll(stored))
				must(t, os.CopyFS(stored, os.DirFS(dir)))
			}
		})
	}
}

func needServers(t *testing.T) {
	t.Helper()
	testkind.Apache(t, "it writes the files")
	if os.Getenv("ZOOCTL_TEST_DIST") == "" {
		t.Skip("the run on 3.9 has this test")
	}
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// newServers returns servers that take a snapshot after a few transactions.
func newServers(t *testing.T, version string, members, snapCount int) []*apachetest.Server {
	t.Helper()
	jars := "../../../../.cache/others/zookeeper-" + version
	if version == "3.9" {
		jars = "../../../../.cache/zookeeper-3.9"
	}
	jars, err := filepath.Abs(jars)
	must(t, err)
	servers, err := apachetest.New(t.TempDir(), jars, members)
	must(t, err)
	for _, s := range servers {
		s.JVM = []string{
			fmt.Sprint("-Dzookeeper.snapCount=", snapCount), "-Dzookeeper.preAllocSize=1",
			"-Dzookeeper.extendedTypesEnabled=true", "-Dznode.container.checkIntervalMs=200",
		}
		t.Cleanup(s.Kill)
	}
	return servers
}

func await(t *testing.T, s *apachetest.Server) (string, error) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), clustertest.Patience)
	defer cancel()
	return s.WaitReady(ctx)
}

func start(t *testing.T, servers ...*apachetest.Server) {
	t.Helper()
	for _, s := range servers {
		must(t, s.Start())
	}
	for _, s := range servers {
		if _, err := await(t, s); err != nil {
			t.Fatal(err, s.Log())
		}
	}
}

// client fails its test at the first error.
type client struct {
	*ops.Conn

	t *testing.T
}

func dial(t *testing.T, s *apachetest.Server) client {
	t.Helper()
	c := clustertest.Dial(t, s.Address)
	must(t, c.AddAuth(t.Context(), ops.Auth{Scheme: "digest", Data: []byte("ann:sample")}))
	return client{c, t}
}

func (c client) create(path, value string, opts ops.CreateOptions) {
	c.t.Helper()
	var data []byte
	if !opts.NullData {
		data = []byte(value)
	}
	_, err := c.Create(c.t.Context(), path, data, opts)
	must(c.t, err)
}

func (c client) set(path, value string) (zxid int64) {
	c.t.Helper()
	stat, err := c.Set(c.t.Context(), path, []byte(value), ops.Any)
	must(c.t, err)
	return stat.Mzxid
}

func (c client) multi(steps ...wire.MultiOp) error {
	_, err := c.Multi(c.t.Context(), steps)
	return err
}

func (c client) export() string {
	c.t.Helper()
	must(c.t, c.Sync(c.t.Context(), "/"))
	return exported(c.t, &backup.Subtree{Conn: c.Conn, Path: "/"})
}

func exported(t testing.TB, tree backup.Tree) string {
	t.Helper()
	var out bytes.Buffer
	_, err := backup.Write(t.Context(), tree, &out, backup.Format{YAML: true}, nil)
	must(t, err)
	return out.String()
}

func (s sample) write(t *testing.T) string {
	server := newServers(t, s.version, s.members, 20)[0]
	server.Config = append(server.Config, s.config...)
	server.JVM = append(server.JVM, s.jvm...)
	out := t.TempDir()
	save := func(name, text string) { must(t, os.WriteFile(filepath.Join(out, name), []byte(text), 0o600)) }
	start(t, server)
	s.firstRun(dial(t, server))
	stop(t, server)

	start(t, server)
	keeper, culprit := dial(t, server), dial(t, server)
	keeper.create("/app/keeper", "", ops.CreateOptions{Ephemeral: true})
	save("before.zxid", fmt.Sprintf("%#x\n", keeper.set("/app/config", "v3")))
	save("before.yaml", keeper.export())
	accident := time.Now()
	clustertest.Until(t, "the accident has a time of its own", func() bool { return time.Since(accident) > 5*time.Millisecond })
	must(t, culprit.Delete(t.Context(), "/app/config", ops.Any))
	must(t, culprit.multi(ops.DeleteOp("/app/jobs/j-0000000000", ops.Any), ops.DeleteOp("/app/jobs/j-0000000001", ops.Any), ops.DeleteOp("/app/jobs", ops.Any)))
	must(t, culprit.Close())
	for n := range 25 {
		keeper.set("/app/counter", strconv.Itoa(100+n))
	}
	// The last log gets records that no snapshot has.
	for n := 0; !endsWithTail(t, server); n++ {
		keeper.create(fmt.Sprint("/app/last", n), "end", ops.CreateOptions{})
	}
	save("end.yaml", keeper.export())
	stop(t, server)
	for _, folder := range []string{"data/version-2", "datalog/version-2"} {
		err := os.CopyFS(filepath.Join(out, folder), os.DirFS(filepath.Join(server.Dir, folder)))
		if !errors.Is(err, os.ErrNotExist) {
			must(t, err)
		}
	}
	return out
}

// firstRun writes each kind of transaction and znode.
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
	must(t, err)
	must(t, c.multi(ops.CheckOp("/app/config", 0), ops.SetOp("/app/config", []byte("v2"), ops.Any), ops.CreateOp("/app/old", nil, plain)))
	if err := c.multi(ops.DeleteOp("/app/config", ops.Any), ops.CheckOp("/app", 99)); !errors.Is(err, ops.ErrBadVersion) {
		t.Fatal(err)
	}
	if _, err := c.Create(t.Context(), "/app", nil, plain); !errors.Is(err, ops.ErrNodeExists) {
		t.Fatal(err)
	}
	must(t, c.SetQuota(t.Context(), ops.Quota{Path: "/app", SoftZnodes: 1000, SoftBytes: -1, HardZnodes: -1, HardBytes: -1}))
	if s.version != "3.4" {
		c.create("/crate", "", ops.CreateOptions{Container: true})
		c.create("/crate/x", "", plain)
		c.create("/lasting", "", ops.CreateOptions{TTL: 200_000 * time.Hour})
		c.create("/brief", "", ops.CreateOptions{TTL: time.Millisecond})
		clustertest.Until(t, "the server deletes /brief", func() bool {
			_, exists, err := c.Exists(t.Context(), "/brief")
			return err == nil && !exists
		})
	}
	for n := range 25 {
		c.set("/app/counter", strconv.Itoa(n))
	}
	must(t, c.Delete(t.Context(), "/app/old", ops.Any))
	must(t, c.Close())
}

// endsWithTail reports whether the last log has four creates.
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

// stop kills a server when it has finished its snapshot.
func stop(t *testing.T, s *apachetest.Server) {
	t.Helper()
	clustertest.Until(t, "the snapshots are complete", func() bool {
		for _, f := range open(t, filepath.Join(s.Dir, "zoo.cfg")).snapshots {
			if _, err := readSnapshot(t.Context(), f, nil); err != nil {
				return false
			}
		}
		return true
	})
	s.Kill()
}
