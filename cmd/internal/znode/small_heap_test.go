package znode_test

import (
	"context"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/server"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/localcluster"
	"github.com/zooctl/zooctl/ops"
)

// The test runs each recursive command on about 20,000 small znodes and 72 znodes of 1 MB. In name order, some large
// znodes are far apart and others are adjacent. "go test -v" shows how each command affects another client's latency.
func TestRecursiveCommandsDoNotExhaustSmallServerHeap(t *testing.T) {
	testkind.SlowOnApache(t)
	testkind.Apache(t, "it limits the JVM's heap")
	t.Setenv("_JAVA_OPTIONS", "-Xmx256m -XX:+ExitOnOutOfMemoryError") // takes precedence over the JVM's command-line flags
	cluster, status, err := localcluster.Temporary(t.Context(), localcluster.Spec{Size: 3, Engine: "apache", Dist: os.Getenv("ZOOCTL_TEST_DIST")})
	require.NoError(t, err)
	t.Cleanup(func() { cluster.Down(context.Background(), false) })

	other := testzk.Dial(t, status.Servers[0])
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
		require.NoError(t, other.Commit(t.Context(), batch))
	}

	home := t.TempDir()
	elsewhere := testzk.Embedded(t, 1, func(*server.Config) {}) // cp writes to this server, because a second copy would not fit in the small heap
	for _, line := range []string{
		"ls -R /t", "ls -l /t", "tree /t", "count /t", "find /t --name z1", "du /t", "grep nowhere /t", "get /t/*",
		"acl get --recursive /t", "doctor /t --deep", "status /t", "export /t t.json -o json", "diff /t @t.json", "plan t.json", "apply t.json",
		"import t.json", "mirror /t folder --once", "context add other --servers " + elsewhere, "cp /t other:/t", "rm -r /t --yes",
	} {
		cmd := cmdtest.Command(home, strings.Fields(line)...)
		cmd.Env = append(cmd.Env, "ZOOCTL_SERVERS="+other.Server())
		var stderr strings.Builder
		cmd.Dir, cmd.Stderr = home, &stderr

		began := time.Now()
		p99 := latencyDuring(t, other, func() { cmd.Run() })
		t.Logf("%-28s %6.1f s, p99 of another client %v", line, time.Since(began).Seconds(), p99.Round(time.Millisecond))
		// grep and doctor report their findings with exit codes 1 and 2.
		assert.Contains(t, []int{0, 1, 2}, cmd.ProcessState.ExitCode(), "exit code of %q: %s", line, &stderr)
	}

	for _, addr := range status.Servers {
		text, err := ops.FourLetterWord(t.Context(), addr, nil, "envi")
		if assert.NoError(t, err, "server %s should still be running", addr) {
			assert.Regexp(t, smallHeap, text, "heap limit of server %s", addr)
		}
	}
}

const largeOfEachLayout = 24

var smallHeap = regexp.MustCompile(`(os|jvm).memory.max=2\d\dMB`)

// latencyDuring returns the 99th percentile of the read latency while f runs.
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
		must.Get(c.Stat(t.Context(), "/"))(t)
		all = append(all, time.Since(began))
	}

	slices.Sort(all)
	return all[len(all)*99/100]
}
