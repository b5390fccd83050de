//go:build linux || darwin

package e2e_test

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest/faultproxy"
	"github.com/zooctl/zooctl/recipes/queue"
)

// An overloaded Apache ZooKeeper server can reject the last write of "queue pop" and yet accept the closeSession
// request that follows. Each item must be delivered exactly once even in that case.
func TestQueuePopDeliversEachItemOnceOnThrottlingServer(t *testing.T) {
	testkind.ApacheJars(t, "it starts a throttling Apache server")
	t.Parallel()

	dir, port := t.TempDir(), cmdtest.FreePorts(t, 1)[0]
	server := fmt.Sprint("127.0.0.1:", port)
	cmdtest.WriteFile(t, dir+"/zoo.cfg", fmt.Sprintf("dataDir=%s\nclientPortAddress=127.0.0.1\nclientPort=%d\nadmin.enableServer=false\n", dir, port))
	startApache(t, dir+"/zoo.cfg", server, "-Dzookeeper.request_throttle_max_requests=1", "-Dzookeeper.throttled_op_wait_time=2")

	var items [][]byte
	for i := range 40 {
		items = append(items, fmt.Appendf(nil, "%02d", i))
	}
	q, err := queue.Open(testzk.Dial(t, server), queue.Place{Path: "/q"})
	if err == nil {
		_, err = q.Push(t.Context(), items, queue.PushOptions{})
	}
	require.NoError(t, err)

	var loops sync.WaitGroup
	var delivered [4][]string
	for i := range delivered {
		loops.Go(func() {
			for {
				pop := cmdtest.Command(dir, "-z", server, "queue", "pop", "/q")
				item, err := pop.Output()
				if err != nil {
					assert.Equal(t, exit.NotNow, pop.ProcessState.ExitCode(), "exit code of the failed queue pop: %v", err)
					assert.Empty(t, string(item), "output of the failed queue pop")
					return
				}
				delivered[i] = append(delivered[i], string(item))
			}
		})
	}
	loops.Wait()

	got := slices.Sorted(slices.Values(slices.Concat(delivered[:]...)))
	if !slices.EqualFunc(got, items, func(a string, b []byte) bool { return a == string(b) }) {
		t.Errorf("queue pop delivered %q, want %q", got, items)
	}
}

// The commands in this test retry a throttled write even after --connect-timeout has expired, so only --timeout can
// stop them.
func TestWriteCommandTimesOutIfServerThrottlesEveryAttempt(t *testing.T) {
	testkind.Timed(t)
	t.Parallel()
	fixture := newFaultFixture(t)

	for _, text := range []string{"queue push /q v", "counter next /c", "barrier set /b"} {
		p := faultproxy.New(t, fixture.conn.Server(), faultproxy.Rules{Request: func(r faultproxy.Request) faultproxy.Fate {
			if r.Op.IsWrite() && r.Op != wire.OpCloseSession {
				return faultproxy.Fate{Code: wire.CodeThrottled}
			}
			return faultproxy.Fate{}
		}})

		// --timeout can expire while a write is in flight. In that case zooctl reports that the write "may have been
		// applied", which the test accepts in place of the timeout exit code.
		got, stderr := fixture.run(t.Context(), t, p, faultCase{text: text + " --timeout 1s"})
		if got.status != exit.NotNow && !strings.Contains(stderr, "may have been applied") {
			t.Errorf("%q exited with %d, want 75 or a message about an unknown outcome: %s", text, got.status, stderr)
		}
	}
}
