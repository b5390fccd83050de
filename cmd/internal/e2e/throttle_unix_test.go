//go:build linux || darwin

package e2e_test

import (
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops/wire"
	"github.com/zooctl/zooctl/ops/wire/wiretest/faultproxy"
	"github.com/zooctl/zooctl/recipes/queue"
)

// Apache ZooKeeper throttles each request by itself, and never the close of a session.
func TestPopsDeliverEachItemOnceOnAServerThatThrottles(t *testing.T) {
	onApache39(t)
	t.Parallel()
	dir, port := t.TempDir(), cmdtest.FreePorts(t, 1)[0]
	server := fmt.Sprint("127.0.0.1:", port)
	cmdtest.WriteFile(t, dir+"/zoo.cfg", fmt.Sprintf("dataDir=%s\nclientPortAddress=127.0.0.1\nclientPort=%d\nadmin.enableServer=false\n", dir, port))
	startApache(t, dir+"/zoo.cfg", server, "-Dzookeeper.request_throttle_max_requests=1", "-Dzookeeper.throttled_op_wait_time=2")
	var items [][]byte
	for i := range 40 {
		items = append(items, fmt.Appendf(nil, "%02d", i))
	}
	q, err := queue.Open(clustertest.Dial(t, server), queue.Place{Path: "/q"})
	if err == nil {
		_, err = q.Push(t.Context(), items, queue.PushOptions{})
	}
	if err != nil {
		t.Fatal(err)
	}
	var loops sync.WaitGroup
	var delivered [4][]string
	for i := range delivered {
		loops.Go(func() {
			for {
				item, err := cmdtest.Command(dir, "-z", server, "--connect-timeout", "1m", "queue", "pop", "/q").Output()
				if err != nil {
					if failed, ok := errors.AsType[*exec.ExitError](err); !ok || failed.ExitCode() != exit.NotNow || len(item) > 0 {
						t.Errorf("a pop prints %q, and fails: %v", item, err)
					}
					return
				}
				delivered[i] = append(delivered[i], string(item))
			}
		})
	}
	loops.Wait()
	got := slices.Sorted(slices.Values(slices.Concat(delivered[:]...)))
	if !slices.EqualFunc(got, items, func(a string, b []byte) bool { return a == string(b) }) {
		t.Errorf("%d deliveries of %d items: %v", len(got), len(items), got)
	}
}

// These commands outlast --connect-timeout, as they do in an outage.
func TestTimeoutEndsAWriteThatIsAlwaysThrottled(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	lab := newFaultLab(t)
	for _, text := range []string{"queue push /q v", "counter next /c", "barrier set /b"} {
		p := faultproxy.New(t, lab.conn.Server(), faultproxy.Rules{Request: func(r faultproxy.Request) faultproxy.Fate {
			if r.Op.IsWrite() && r.Op != wire.OpCloseSession {
				return faultproxy.Fate{Code: wire.CodeThrottled}
			}
			return faultproxy.Fate{}
		}})
		// The time may also end while a write is on its way.
		got, stderr := lab.run(t.Context(), t, p, faultLine{text: text + " --timeout 1s"})
		if got.status != exit.NotNow && !strings.Contains(stderr, "may have been applied") {
			t.Errorf("%s: exit status %d: %s", text, got.status, stderr)
		}
	}
}
