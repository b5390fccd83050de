package localcluster_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/zooctl/zooctl/internal/sys/tcp"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testproc"
	"github.com/zooctl/zooctl/localcluster"
	"github.com/zooctl/zooctl/ops"
)

// TestPortInUseIsNamed starts on a port that is taken: one line that names it, and nothing
// left behind.
func TestPortInUseIsNamed(t *testing.T) {
	for _, engine := range engines() {
		t.Run(engine, func(t *testing.T) {
			ctx := fresh(t)
			l, err := net.Listen("tcp", "127.0.0.1:0")
			if err != nil {
				t.Fatal(err)
			}
			defer l.Close()
			port := l.Addr().(*net.TCPAddr).Port
			_, _, err = localcluster.Up(ctx, localcluster.Spec{Name: "taken", Size: 1, Ports: []int{port}, Engine: engine})
			if !errors.Is(err, localcluster.ErrPortInUse) || !strings.Contains(err.Error(), strconv.Itoa(port)) {
				t.Fatal(err)
			}
			if _, err := localcluster.Open("taken"); !errors.Is(err, localcluster.ErrNoCluster) {
				t.Errorf("left behind: %v", err)
			}
		})
	}
}

// TestStartedTogether: clusters that are started at the same time look for free ports at the
// same time. None takes the servers of another for its own.
func TestStartedTogether(t *testing.T) {
	for _, engine := range engines() {
		t.Run(engine, func(t *testing.T) {
			ctx := fresh(t)
			var wg sync.WaitGroup
			var all [3]localcluster.Status
			for i := range all {
				wg.Go(func() {
					var err error
					all[i], _, err = localcluster.Up(ctx, localcluster.Spec{Name: fmt.Sprint("c", i), Size: 1, Engine: engine})
					if err != nil {
						t.Error(err)
					}
				})
			}
			wg.Wait()
			if t.Failed() {
				return
			}
			for i, st := range all {
				c := dial(t, ctx, st.Servers...)
				if _, err := c.Create(ctx, "/mine", nil, ops.CreateOptions{}); err != nil {
					t.Errorf("cluster %d at %v: %v", i, st.Servers, err)
				}
			}
		})
	}
}

// TestFailedStart lets a server fail: its last words are in the error, and nothing
// runs afterwards.
func TestFailedStart(t *testing.T) {
	ctx := fresh(t)
	c, st := up(t, ctx, localcluster.Spec{Name: "broken", Size: 3})
	if err := c.Down(ctx, true); err != nil {
		t.Fatal(err)
	}
	files, err := filepath.Glob(st.Dir + "/nodes/2/data/wal/*.log")
	if err != nil || len(files) == 0 {
		t.Fatal(files, err)
	}
	b, err := os.ReadFile(files[0])
	if err != nil {
		t.Fatal(err)
	}
	for i := range 64 { // damage in the middle of what was written
		b[200+i] ^= 0xff
	}
	if err := os.WriteFile(files[0], b, 0o600); err != nil {
		t.Fatal(err)
	}
	_, _, err = localcluster.Up(ctx, localcluster.Spec{Name: "broken"})
	bad, ok := errors.AsType[*localcluster.StartError](err)
	if !ok || bad.Node != 2 || !strings.Contains(strings.Join(bad.Log, "\n"), filepath.FromSlash("nodes/2/data/wal")) {
		t.Fatalf("%v", err)
	}
	if left := testproc.WithEnvironment(os.Getenv("XDG_STATE_HOME")); len(left) > 0 {
		t.Errorf("running: %v", left)
	}
}

// TestCorruptState finds nonsense in the state file: an error that names the file,
// and nothing touched.
func TestCorruptState(t *testing.T) {
	ctx := fresh(t)
	c, st := up(t, ctx, localcluster.Spec{Name: "odd", Size: 1})
	if err := c.Down(ctx, true); err != nil {
		t.Fatal(err)
	}
	for _, text := range []string{"{", `{"format":99,"name":"odd"}`, `{"format":1,"name":"odd","engine":"embedded","size":1}`, ""} {
		if err := os.WriteFile(st.Dir+"/cluster.json", []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		_, _, err := localcluster.Up(ctx, localcluster.Spec{Name: "odd"})
		bad, ok := errors.AsType[*localcluster.StateError](err)
		if !ok || bad.File != filepath.Join(st.Dir, "cluster.json") {
			t.Errorf("%q: %v", text, err)
		}
		if !exists(st.Dir + "/nodes/1/data") {
			t.Fatalf("%q: data is gone", text)
		}
		list, err := localcluster.List(ctx)
		if err != nil || len(list) != 1 || list[0].Problem == "" {
			t.Errorf("%+v %v", list, err)
		}
	}
}

// TestPortsOfTheDeadAreKept: no other process can listen where a server that is down would be
// looked for; clients that connect there are refused; and it comes back on its ports.
func TestPortsOfTheDeadAreKept(t *testing.T) {
	for _, engine := range engines() {
		t.Run(engine, func(t *testing.T) {
			ctx := fresh(t)
			c, st := up(t, ctx, localcluster.Spec{Name: "seats", Size: 3, Engine: engine})
			dial(t, ctx, st.Servers[0]) // its connection lingers on the port
			if _, err := c.Kill(ctx, []string{"1"}); err != nil {
				t.Fatal(err)
			}
			if l, err := net.Listen("tcp", st.Servers[0]); err == nil {
				l.Close()
				if runtime.GOOS != "darwin" { // see reservePort
					t.Error("another program could listen on the port of a server that is down")
				}
			}
			if _, err := net.DialTimeout("tcp", st.Servers[0], patience/4); !tcp.IsRefused(err) {
				t.Errorf("a connection to a server that is down: %v", err)
			}
			if _, err := c.Start(ctx, []string{"1"}); err != nil {
				t.Fatal(err)
			}
			conn := dial(t, ctx, st.Servers[0])
			if _, err := conn.Create(ctx, "/a", nil, ops.CreateOptions{}); err != nil {
				t.Error(err)
			}
		})
	}
}

// TestTwoUpsAtOnce has several processes' worth of callers want the same cluster:
// one starts it, the others find it.
func TestTwoUpsAtOnce(t *testing.T) {
	testkind.Embedded(t, "it starts no others")
	ctx := fresh(t)
	var (
		wg    sync.WaitGroup
		mu    sync.Mutex
		fresh int
	)
	for range 4 {
		wg.Go(func() {
			_, already, err := localcluster.Up(ctx, localcluster.Spec{Name: "once", Size: 3})
			mu.Lock()
			defer mu.Unlock()
			if err != nil {
				t.Error(err)
			} else if !already {
				fresh++
			}
		})
	}
	wg.Wait()
	if fresh != 1 {
		t.Errorf("%d of 4 started it", fresh)
	}
}

// TestCancelledUp gives up while servers start: nothing may stay.
func TestCancelledUp(t *testing.T) {
	testkind.Embedded(t, "it starts no others")
	ctx := fresh(t)
	ctx, cancel := context.WithCancel(ctx)
	cancel()
	if _, _, err := localcluster.Up(ctx, localcluster.Spec{Name: "never"}); !errors.Is(err, context.Canceled) {
		t.Fatal(err)
	}
}

// TestImpossibleClustersAreRefused asks for what cannot be.
func TestImpossibleClustersAreRefused(t *testing.T) {
	ctx := fresh(t)
	for _, spec := range []localcluster.Spec{
		{Name: "../evil"}, {Name: "a/b"}, {Name: strings.Repeat("x", 60)}, {Size: 10}, {Size: -1}, {Engine: "etcd"}, {Size: 3, Ports: []int{1}},
	} {
		if _, _, err := localcluster.Up(ctx, spec); !errors.Is(err, localcluster.ErrBadSpec) {
			t.Errorf("%+v: %v", spec, err)
		}
	}
	c, _ := up(t, ctx, localcluster.Spec{Name: "small", Size: 1})
	if _, err := c.Kill(ctx, []string{"7"}); !errors.Is(err, localcluster.ErrNoNode) {
		t.Error(err)
	}
	if _, err := c.Kill(ctx, []string{"followers"}); !errors.Is(err, localcluster.ErrNoNode) {
		t.Error(err)
	}
	if _, err := c.Stop(ctx, []string{"nobody"}); !errors.Is(err, localcluster.ErrBadSpec) {
		t.Error(err)
	}
}

// TestNoDistribution wants Apache ZooKeeper from where it is not.
func TestNoDistribution(t *testing.T) {
	ctx := fresh(t)
	_, _, err := localcluster.Up(ctx, localcluster.Spec{Name: "java", Engine: "apache", Dist: t.TempDir()})
	if !errors.Is(err, localcluster.ErrNotHere) {
		t.Fatal(err)
	}
	if _, err := localcluster.Open("java"); !errors.Is(err, localcluster.ErrNoCluster) {
		t.Errorf("left behind: %v", err)
	}
}

// TestDistributionIsFoundFromHere: a cluster that is started again takes the distribution from a path that
// is relative to the folder of the caller.
func TestDistributionIsFoundFromHere(t *testing.T) {
	ctx := fresh(t)
	c, st := up(t, ctx, localcluster.Spec{Name: "java", Size: 1})
	if err := c.Down(ctx, true); err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(st.Dir, "cluster.json")
	b, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(file, bytes.Replace(b, []byte("embedded"), []byte("apache"), 1), 0o600); err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	t.Chdir(dir)
	if _, _, err := localcluster.Up(ctx, localcluster.Spec{Name: "java", Dist: "none"}); err == nil || !strings.Contains(err.Error(), filepath.Join(dir, "none")) {
		t.Error(err)
	}
}
