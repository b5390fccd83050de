package znode_test

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/localcluster/server"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire"
)

// TestWalksSpareSmallHeaps runs the walking commands on 20,000 small znodes and 72 of 1 MB: a third of
// these at regular distances, a third as neighbours in the middle, and a third at the end. With -v it prints the
// latency of another client of the same server.
func TestWalksSpareSmallHeaps(t *testing.T) {
	testkind.SlowOnApache(t)
	testkind.Apache(t, "it limits the heap of Java")
	t.Setenv("_JAVA_OPTIONS", "-Xmx256m -XX:+ExitOnOutOfMemoryError") // overrides the command line
	cluster, status, err := localcluster.Temporary(t.Context(), localcluster.Spec{Size: 3, Engine: "apache", Dist: os.Getenv("ZOOCTL_TEST_DIST")})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { cluster.Down(context.Background(), false) })
	other := clustertest.Dial(t, status.Servers[0])
	writes := []wire.MultiOp{ops.CreateOp("/t", nil, ops.CreateOptions{})}
	value := []byte(strings.Repeat("v", 1_000_000))
	for i := range 20_000 {
		regular := i >= 2000 && i < 2000+64*largeOfEachLayout && i%64 == 0
		clustered := i >= 10_000 && i < 10_000+largeOfEachLayout
		size := 100
		if regular || clustered {
			size = len(value)
		}
		writes = append(writes, ops.CreateOp(fmt.Sprintf("/t/a%05d", i), value[:size], ops.CreateOptions{}))
	}
	for i := range largeOfEachLayout {
		writes = append(writes, ops.CreateOp(fmt.Sprint("/t/z", i), value, ops.CreateOptions{}))
	}
	for _, batch := range other.Batches(writes) {
		if err := other.Commit(t.Context(), batch); err != nil {
			t.Fatal(err)
		}
	}
	home := t.TempDir()
	elsewhere := clustertest.Embedded(t, 1, func(*server.Config) {}) // a second copy would not fit
	for _, line := range []string{
		"ls -R /t", "ls -l /t", "tree /t", "count /t", "find /t --name z1", "du /t", "grep nowhere /t", "get /t/*",
		"acl get --recursive /t", "doctor /t --deep", "status /t", "export /t t.json -o json", "diff /t @t.json", "plan t.json", "apply t.json",
		"import t.json", "mirror /t folder --once", "context add other --servers " + elsewhere, "cp /t other:/t", "rm -r /t --yes",
	} {
		cmd := exec.Command(os.Args[0], strings.Fields(line)...)
		cmd.Env = append(os.Environ(), "ZOOCTL_TEST_MAIN=1", "ZOOCTL_SERVERS="+other.Server(), "HOME="+home, "XDG_STATE_HOME=", "XDG_CONFIG_HOME=")
		var stderr strings.Builder
		cmd.Dir, cmd.Stderr = home, &stderr
		began := time.Now()
		p99 := latencyDuring(t, other, func() { cmd.Run() })
		t.Logf("%-28s %6.1f s, p99 of another client %v", line, time.Since(began).Seconds(), p99.Round(time.Millisecond))
		if code := cmd.ProcessState.ExitCode(); code < 0 || code > 2 { // grep and doctor answer with their status
			t.Errorf("%s: status %d: %s", line, code, &stderr)
		}
	}
	for _, addr := range status.Servers {
		if text, err := ops.FourLetterWord(t.Context(), addr, nil, "envi"); err != nil || !smallHeap.MatchString(text) {
			t.Errorf("%s has ended, or has another heap: %v\n%s", addr, err, text)
		}
	}
}

const largeOfEachLayout = 24

var smallHeap = regexp.MustCompile(`os.memory.max=2\d\dMB`)

// latencyDuring returns the 99th percentile of the time that reads take while f runs.
func latencyDuring(t *testing.T, c *ops.Conn, f func()) time.Duration {
	ctx, done := context.WithCancel(t.Context())
	go func() {
		defer done()
		f()
	}()
	defer func() { <-ctx.Done() }()
	var all []time.Duration
	for len(all) == 0 || await.Sleep(ctx, 2*time.Millisecond) {
		began := time.Now()
		if _, err := c.Stat(t.Context(), "/"); err != nil {
			t.Fatal(err)
		}
		all = append(all, time.Since(began))
	}
	slices.Sort(all)
	return all[len(all)*99/100]
}
