package localcluster_test

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testproc"
	"github.com/zooctl/zooctl/localcluster"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

// TestDataSurvivesKillsAndRestarts takes a cluster through its life: what is written through one server is
// read through the others, and nothing is lost when the leader is killed, when all
// are stopped, or when the cluster is down and up again.
func TestDataSurvivesKillsAndRestarts(t *testing.T) {
	for _, engine := range engines() {
		t.Run(engine, func(t *testing.T) {
			ctx := fresh(t)
			c, st := up(t, ctx, localcluster.Spec{Name: "life", Size: 3, Engine: engine})
			if got := states(st); count(got, "leader") != 1 || count(got, "follower") != 2 || !st.Up {
				t.Fatalf("states %v", got)
			}
			one := dial(t, ctx, st.Servers[0])
			if _, err := one.Create(ctx, "/a", []byte("hello"), ops.CreateOptions{}); err != nil {
				t.Fatal(err)
			}
			for _, s := range st.Servers[1:] {
				expect(t, ctx, dial(t, ctx, s), "/a", "hello")
			}
			st, err := c.Kill(ctx, []string{"leader"})
			if err != nil || count(states(st), "killed") != 1 {
				t.Fatalf("%v %v", states(st), err)
			}
			all := dial(t, ctx, st.Servers...)
			if _, err := all.Create(ctx, "/b", []byte("after the leader"), ops.CreateOptions{}); err != nil {
				t.Fatal(err)
			}
			if st, err = c.Start(ctx, []string{"all"}); err != nil || count(states(st), "follower") != 2 {
				t.Fatalf("%v %v", states(st), err)
			}
			if st, err = c.Stop(ctx, []string{"all"}); err != nil || count(states(st), "stopped") != 3 {
				t.Fatalf("%v %v", states(st), err)
			}
			if st, err = c.Start(ctx, []string{"1"}); err != nil || st.Nodes[0].State != "waiting" {
				t.Fatalf("one of three: %v %v", states(st), err)
			}
			if st, err = c.Start(ctx, []string{"all"}); err != nil || count(states(st), "leader") != 1 {
				t.Fatalf("%v %v", states(st), err)
			}
			if err := c.Down(ctx, true); err != nil {
				t.Fatal(err)
			}
			if st, err = c.Status(ctx); err != nil || st.Up {
				t.Fatalf("%+v %v", st, err)
			}
			again, already, err := localcluster.Up(ctx, localcluster.Spec{Name: "life"})
			if err != nil || already || strings.Join(again.Servers, ",") != strings.Join(st.Servers, ",") {
				t.Fatalf("%+v %v %v", again, already, err)
			}
			for _, s := range again.Servers {
				one := dial(t, ctx, s)
				if err := one.Sync(ctx, "/"); err != nil {
					t.Fatal(err)
				}
				expect(t, ctx, one, "/a", "hello")
				expect(t, ctx, one, "/b", "after the leader")
			}
			if _, already, err := localcluster.Up(ctx, localcluster.Spec{Name: "life", Size: 3}); err != nil || !already {
				t.Fatalf("up again: %v %v", already, err)
			}
			if _, _, err := localcluster.Up(ctx, localcluster.Spec{Name: "life", Size: 5}); !errors.Is(err, localcluster.ErrBadSpec) {
				t.Fatalf("another size: %v", err)
			}
			if err := c.Down(ctx, false); err != nil {
				t.Fatal(err)
			}
			if _, err := localcluster.Open("life"); !errors.Is(err, localcluster.ErrNoCluster) {
				t.Fatal(err)
			}
		})
	}
}

func expect(t *testing.T, ctx context.Context, c *ops.Conn, path, want string) {
	t.Helper()
	b, _, err := c.Get(ctx, path)
	if err != nil || string(b) != want {
		t.Fatalf("%s through %s: %q %v, want %q", path, c.Server(), b, err, want)
	}
}

// TestKillAllUnderWrites kills every server at once while clients write. What was
// acknowledged must be there afterwards.
func TestKillAllUnderWrites(t *testing.T) {
	testkind.Slow(t)
	testkind.SlowOnApache(t)
	for _, engine := range engines() {
		for name, load := range map[string]struct{ writes, size int }{
			"small values": {300, 0},
			"large values": {500, 100_000}, // snapshots are taken, and pieces of the log dropped, meanwhile
		} {
			t.Run(engine+"/"+name, func(t *testing.T) { killAllUnderWrites(t, up, engine, load.writes, strings.Repeat("x", load.size)) })
		}
	}
}

func killAllUnderWrites(t *testing.T, start clusterStarter, engine string, writes int, padding string) {
	if padding != "" {
		testkind.SkipIfShort(t)
	}
	ctx := fresh(t)
	c, st := start(t, ctx, localcluster.Spec{Name: "all", Size: 3, Engine: engine})
	var (
		mu    sync.Mutex
		acked []string
		wg    sync.WaitGroup
	)
	writing, enough := context.WithCancel(ctx)
	defer enough()
	for w, server := range st.Servers {
		conn := dial(t, ctx, server)
		wg.Go(func() { // ends with writing
			for i := 0; writing.Err() == nil; i++ {
				p := fmt.Sprintf("/w%d-%d", w, i)
				if _, err := conn.Create(writing, p, []byte(p+padding), ops.CreateOptions{}); err != nil {
					continue // its outcome is unknown
				}
				mu.Lock()
				acked = append(acked, p)
				mu.Unlock()
			}
		})
	}
	clustertest.Until(t, "writes from every client", func() bool {
		mu.Lock()
		defer mu.Unlock()
		return len(acked) > writes
	})
	if _, err := c.Kill(ctx, []string{"all"}); err != nil {
		t.Fatal(err)
	}
	enough() // a write that was not sent yet would wait for a server
	wg.Wait()
	if snaps, err := filepath.Glob(st.Dir + "/nodes/*/data/snap/*.snap"); err != nil || (engine == "embedded" && padding != "" && len(snaps) == 0) {
		t.Errorf("no snapshot was taken: %v", err)
	}
	st, err := c.Start(ctx, []string{"all"})
	if err != nil {
		t.Fatal(err)
	}
	for _, server := range st.Servers {
		conn := dial(t, ctx, server)
		if err := conn.Sync(ctx, "/"); err != nil {
			t.Fatal(err)
		}
		for _, p := range acked {
			expect(t, ctx, conn, p, p+padding)
		}
	}
	t.Logf("%d acknowledged writes are there", len(acked))
}

// TestSupervisorKilled kills the supervisor: its servers must not stay, and the
// cluster must come up again with its data.
func TestSupervisorKilled(t *testing.T) {
	for _, engine := range engines() {
		t.Run(engine, func(t *testing.T) {
			ctx := fresh(t)
			c, st := up(t, ctx, localcluster.Spec{Name: "orphan", Size: 3, Engine: engine})
			if _, err := dial(t, ctx, st.Servers...).Create(ctx, "/a", []byte("kept"), ops.CreateOptions{}); err != nil {
				t.Fatal(err)
			}
			if _, err := c.Pause(ctx, []string{"2"}); err != nil { // it cannot notice anything by itself
				t.Fatal(err)
			}
			parent := testproc.Parent(t, st.Nodes[0].PID)
			kill(t, parent)
			for _, n := range st.Nodes {
				clustertest.Until(t, "the end of server "+strconv.Itoa(n.ID), func() bool { return !testproc.IsAlive(n.PID) })
			}
			again, already, err := localcluster.Up(ctx, localcluster.Spec{Name: "orphan"})
			if err != nil || already {
				t.Fatal(already, err)
			}
			expect(t, ctx, dial(t, ctx, again.Servers...), "/a", "kept")
		})
	}
}

func kill(t *testing.T, pid int) {
	t.Helper()
	p, err := os.FindProcess(pid)
	if err == nil {
		err = p.Kill()
	}
	if err != nil {
		t.Fatal(err)
	}
}

// TestOwnerKilled kills the process that owns a temporary cluster, which has no time
// to clean up: no process and no file may be left.
func TestOwnerKilled(t *testing.T) {
	testkind.Embedded(t, "it starts no others")
	fresh(t)
	cmd := exec.Command(os.Args[0])
	cmd.Env = append(os.Environ(), "ZOOCTL_TEST_OWNER=yes")
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	var lines []string
	for sc := bufio.NewScanner(out); sc.Scan() && sc.Text() != "end"; {
		lines = append(lines, sc.Text())
	}
	if len(lines) != 4 || !exists(lines[0]) {
		t.Fatalf("the owner said %q", lines)
	}
	kill(t, cmd.Process.Pid)
	_ = cmd.Wait() // it was killed
	for _, line := range lines[1:] {
		pid, err := strconv.Atoi(line)
		if err != nil {
			t.Fatal(err)
		}
		clustertest.Until(t, "the end of process "+line, func() bool { return !testproc.IsAlive(pid) })
	}
	clustertest.Until(t, "the removal of "+lines[0], func() bool { return !exists(lines[0]) })
}

// TestTemporaryClusterLeavesNothing brings a cluster up and down that leaves nothing.
func TestTemporaryClusterLeavesNothing(t *testing.T) {
	testkind.Embedded(t, "it starts no others")
	ctx := fresh(t)
	c, st, err := localcluster.Temporary(ctx, localcluster.Spec{Size: 1})
	if err != nil {
		t.Fatal(err)
	}
	if st.Nodes[0].State != "standalone" {
		t.Errorf("%+v", st)
	}
	if err := c.Down(ctx, false); err != nil {
		t.Fatal(err)
	}
	if exists(st.Dir) || testproc.IsAlive(st.Nodes[0].PID) {
		t.Error("something is left")
	}
}

// TestDirectoryRemoved deletes the state of a running cluster: its processes end, since
// no command could stop them any more, and a new cluster of that name is left alone.
func TestDirectoryRemoved(t *testing.T) {
	testkind.Unix(t, "Windows deletes no folder with an open file")
	testkind.Embedded(t, "it starts no others")
	ctx := fresh(t)
	_, st := up(t, ctx, localcluster.Spec{Name: "gone", Size: 3})
	if err := os.RemoveAll(st.Dir); err != nil {
		t.Fatal(err)
	}
	_, again := up(t, ctx, localcluster.Spec{Name: "gone", Size: 1})
	for _, n := range st.Nodes {
		clustertest.Until(t, "the end of the old servers", func() bool { return !testproc.IsAlive(n.PID) })
	}
	clustertest.Until(t, "the end of the old supervisor", func() bool { return len(testproc.WithEnvironment(os.Getenv("XDG_STATE_HOME"))) == 2 })
	c := dial(t, ctx, again.Servers...)
	if _, err := c.Create(ctx, "/a", nil, ops.CreateOptions{}); err != nil {
		t.Error(err)
	}
	if _, err := localcluster.Open("gone"); err != nil {
		t.Error(err)
	}
}
