package datadir

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/apachetest"
	"github.com/zooctl/zooctl/internal/testutil/hinttest"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/ops"
)

// Check predicts whether a server will fail to start or will lose data. The test starts a real server on each damaged
// data directory to verify the prediction.
func TestCheckPredictsHowZooKeeperReactsToDamagedFiles(t *testing.T) {
	testkind.SlowOnApache(t)
	needServers(t)

	for _, in := range damageCases() {
		t.Run(in.name, func(t *testing.T) {
			server := newServers(t, "3.9", 1, 100_000)[0]
			require.NoError(t, os.CopyFS(server.Dir, os.DirFS(filepath.Join(samplesDir, "3.9"))))
			in.do(newDamagedDir(t, server.DataDir()))

			d := open(t, server.DataDir())
			report, err := d.Check(t.Context())
			require.NoError(t, err)

			want := readFile(t, server.Dir, "end.yaml")
			if !report.Has(Fatal, Loss) { // the server discards a partially written record
				tree, err := d.Load(t.Context(), "/", Point{})
				require.NoError(t, err)
				want = exported(t, tree)
			}

			require.NoError(t, server.Start())
			srvr, err := waitReady(t, server)
			if report.Has(Fatal) {
				require.ErrorIs(t, err, apachetest.ErrExited, "server start after the findings %+v", report.Findings)
				require.Contains(t, server.Log(), "Unable to load database on disk", "server start after the findings %+v", report.Findings)
				return
			}
			require.NoError(t, err)

			// The server's node count is one higher than the report's, because the server counts the root znode twice.
			assert.Contains(t, srvr, fmt.Sprintf("Node count: %d\n", report.Znodes+1), "the server's znode count must match the report")
			assert.Equal(t, report.Has(Loss), dial(t, server).export() != want, "whether the findings %+v predict data loss", report.Findings)
		})
	}
}

// Each of these ZooKeeper settings, when set to false, omits a field from the snapshots or the transaction logs.
func TestDataDirIsReadableIfServerOmitsOptionalFields(t *testing.T) {
	testkind.SlowOnApache(t)
	needServers(t)
	for _, setting := range []string{"digest.enabled", "closeSessionTxn.enabled", "serializeLastProcessedZxid.enabled"} {
		t.Run(setting, func(t *testing.T) {
			s := sample{version: "3.9", jvm: []string{"-Dzookeeper." + setting + "=false"}}
			checkSample(t, s.write(t), setting != "digest.enabled")
		})
	}
}

func TestZooKeeper39LoadsLargeLogRecordsWithSuggestedJuteMaxbuffer(t *testing.T) {
	testkind.SlowOnApache(t)
	needServers(t)
	testLargerBufferHint(t, "3.9")
}

func TestZooKeeper38LoadsLargeLogRecordsWithSuggestedJuteMaxbuffer(t *testing.T) {
	testkind.SlowOnApache(t)
	needServers(t)
	testLargerBufferHint(t, "3.8")
}

func testLargerBufferHint(t *testing.T, version string) {
	server := newServers(t, version, 0, 100_000)[0]
	usual := server.JVM
	server.JVM = append(slices.Clone(usual), "-Djute.maxbuffer=8000000")
	start(t, server)

	c, err := ops.Dial(t.Context(), ops.Config{Servers: []string{server.Address}, ConnectTimeout: testwait.Timeout, SessionTimeout: testwait.SessionTimeout, MaxBuffer: 8_000_000})
	require.NoError(t, err)
	writer := client{c, t}
	writer.create("/large", strings.Repeat("v", 3<<20), ops.CreateOptions{})
	want := writer.export()
	require.NoError(t, c.Close())
	stop(t, server)

	d := open(t, server.DataDir())
	assertTree(t, d, Point{}, want)
	report, err := d.Check(t.Context())
	require.NoError(t, err)
	require.True(t, report.Has(Fatal), "want a fatal finding, got %+v", report.Findings)

	server.JVM = usual
	require.NoError(t, server.Start())
	_, err = waitReady(t, server)
	assert.ErrorIs(t, err, apachetest.ErrExited, "server start with the default buffer size")

	server.JVM = append(slices.Clone(usual), "-Djute.maxbuffer="+hinttest.Values(t, "datadir.raiseBuffer", report.Findings[0].Remedy)["bytes"])
	start(t, server)
	c, err = ops.Dial(t.Context(), ops.Config{Servers: []string{server.Address}, ConnectTimeout: testwait.Timeout, SessionTimeout: testwait.SessionTimeout, MaxBuffer: 8_000_000})
	require.NoError(t, err)
	if got := (client{c, t}).export(); got != want {
		t.Errorf("with the suggested flag, the export (%d bytes) differs from the original (%d bytes)", len(got), len(want))
	}
	require.NoError(t, c.Close())
}

func TestDataDirsAreReadableAfterLeaderIsKilledUnderLoad(t *testing.T) {
	testkind.SlowOnApache(t)
	needServers(t)
	for _, version := range []string{"3.4", "3.9"} {
		t.Run(version, func(t *testing.T) { killLeaderUnderLoad(t, version) })
	}
}

func killLeaderUnderLoad(t *testing.T, version string) {
	servers := newServers(t, version, 3, 1000)
	start(t, servers...)
	leader := servers[slices.IndexFunc(servers, func(s *apachetest.Server) bool {
		srvr, _ := waitReady(t, s)
		return strings.Contains(srvr, "Mode: leader")
	})]

	underLoad(t, servers, func(progress func()) {
		progress()
		checkWhileInUse(t, leader)
		leader.Kill()
		progress()
	})

	removeUnfinishedSnapshot(t, leader)
	start(t, leader)
	c := dial(t, leader)
	middle := c.set("/", "middle")
	before := c.export()
	underLoad(t, servers, func(progress func()) { progress() })
	last := c.set("/", "end")
	end := c.export()

	for _, s := range servers {
		testwait.Until(t, "the server has logged the last write", func() bool {
			_, err := open(t, s.DataDir()).Load(t.Context(), "/", Point{Zxid: last})
			return err == nil
		})
	}
	for _, s := range servers {
		stop(t, s)
	}

	for _, s := range servers {
		d := open(t, s.DataDir())
		assertTree(t, d, Point{}, end)
		assertTree(t, d, Point{Zxid: middle}, before)

		report, err := d.Check(t.Context())
		require.NoError(t, err)
		assert.True(t, report.Healthy(), "want %s to be healthy, got %+v", s.Dir, report.Findings)
		if len(report.Findings) == 0 { // a snapshot received from the leader leaves a gap in the logs
			checkDigests(t, d, version != "3.4")
		}
		t.Logf("%d znodes, %d snapshots, %d transactions, findings: %v", report.Znodes, report.Snapshots, report.Transactions, report.Findings)
	}
}

// removeUnfinishedSnapshot removes the snapshot that a server was writing when it was killed, if any. Apache ZooKeeper
// never completes or deletes that file, so a test that waits for all snapshots to be complete would hang.
func removeUnfinishedSnapshot(t *testing.T, s *apachetest.Server) {
	t.Helper()
	d := open(t, s.DataDir())
	newest := d.snapshots[len(d.snapshots)-1]
	_, err := readSnapshot(t.Context(), newest, nil)
	if bad, ok := errors.AsType[*Damage](err); !ok || bad.kind != truncated {
		require.NoError(t, err)
		return
	}

	report, err := d.Check(t.Context())
	require.NoError(t, err)
	warns := slices.ContainsFunc(report.Findings, func(f Finding) bool { return f.File == newest.Path && f.Severity == Warning })
	if !warns || report.Has(Fatal, Loss) {
		t.Fatalf("got %+v, want a warning about %s and no data loss", report.Findings, newest.Path)
	}

	t.Logf("removing the unfinished snapshot %s", newest.Path)
	require.NoError(t, os.Remove(newest.Path))
}

func checkWhileInUse(t *testing.T, s *apachetest.Server) {
	t.Helper()
	if _, err := os.Stat("/proc/self/fd"); err == nil {
		testwait.Until(t, "WriterPID finds the server process", func() bool { return open(t, s.DataDir()).WriterPID() != 0 })
	}

	for range 20 {
		tree, err := open(t, s.DataDir()).Load(t.Context(), "/", Point{})
		require.NoError(t, err)
		require.NoError(t, tree.Wrong)

		report, err := open(t, s.DataDir()).Check(t.Context())
		require.NoError(t, err)
		require.True(t, report.Healthy(), "want a running server's directory to be healthy, got %+v", report.Findings)
	}
}

// underLoad sends random writes to the ensemble while the "steps" callback runs. The callback can call progress() to
// wait for another 3,000 successful writes.
func underLoad(t *testing.T, servers []*apachetest.Server, steps func(progress func())) {
	var writes atomic.Int64
	var writers sync.WaitGroup
	ctx, cancel := context.WithCancel(t.Context())
	var addresses []string
	for _, s := range servers {
		addresses = append(addresses, s.Address)
	}

	var conns []*ops.Conn
	defer func() {
		cancel()
		writers.Wait()
		for _, c := range conns {
			_ = c.Sync(t.Context(), "/") // wait until the client is connected, so that Close can reach the server
			_ = c.Close()
		}
	}()

	for range 4 {
		c := testzk.Dial(t, strings.Join(addresses, ","))
		conns = append(conns, c)
		for range 8 {
			writers.Go(func() {
				for ctx.Err() == nil {
					if randomWrite(t.Context(), c) == nil {
						writes.Add(1)
					}
				}
			})
		}
	}

	steps(func() {
		goal := writes.Load() + 3000
		testwait.Until(t, "writes succeed", func() bool { return writes.Load() > goal })
	})
}

// randomWrite sends a random write request. Such requests often fail, which adds error records to the transaction log.
func randomWrite(ctx context.Context, c *ops.Conn) (err error) {
	parent := fmt.Sprint("/p", rand.IntN(30))
	path := fmt.Sprint(parent, "/", rand.IntN(30))
	value := fmt.Append(nil, rand.Int())
	acl := []wire.ACL{wire.WorldACL()[0], {Perms: wire.PermRead, Scheme: "ip", ID: fmt.Sprint("10.0.0.", rand.IntN(200))}}

	switch rand.IntN(8) {
	case 0:
		_, err = c.Create(ctx, path, value, ops.CreateOptions{Parents: true, ACL: acl})
	case 1:
		_, err = c.Create(ctx, path, value, ops.CreateOptions{Ephemeral: true})
	case 2:
		_, err = c.Create(ctx, path+"-", value, ops.CreateOptions{Sequential: true})
	case 3:
		err = c.Delete(ctx, path, ops.Any)
	case 4:
		_, err = c.SetACL(ctx, path, acl, ops.Any)
	case 5:
		_, err = c.Multi(ctx, []wire.MultiOp{ops.SetOp(parent, value, ops.Any), ops.DeleteOp(path, ops.Any), ops.CreateOp(path, value, ops.CreateOptions{})})
	default:
		_, err = c.Set(ctx, path, value, ops.Any)
	}
	return err
}
