//go:build unix

package recipes_test

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
	"github.com/zooctl/zooctl/ops"
)

// TestClientNeverOverestimatesSessionLifetimeWhenFollowerDies kills a follower just before it reports its active
// sessions to the leader. The leader then measures the session timeouts from the previous report, half a tick earlier.
// No client may consider its session valid after the leader has expired it. The leader rounds expiry times up to a
// whole tick, which could hide an overestimate, so the test uses many different session timeouts.
func TestClientNeverOverestimatesSessionLifetimeWhenFollowerDies(t *testing.T) {
	testkind.SlowOnApache(t)
	t.Parallel()
	testkind.Apache(t, "embedded servers report every 250 ms")

	const tick, many = 6 * time.Second, 20
	var client, quorum, election [3]string
	lines := fmt.Sprintf("tickTime=%d\n", tick.Milliseconds()) // overrides the tickTime that startApache writes
	for i := range client {
		client[i], quorum[i], election[i] = freePort(t), freePort(t), freePort(t)
		lines += fmt.Sprintf("server.%d=127.0.0.1:%s:%s\n", i+1, quorum[i], election[i])
	}

	pidFile := filepath.Join(t.TempDir(), "pid")
	for i := range client {
		startApache(t, []string{"sh", "-c", `echo $$ > "$0"; exec "$@"`, fmt.Sprint(pidFile, i)}, i+1, client[i], lines)
	}

	leader, follower := "", -1
	testwait.Until(t, "the ensemble has a leader and a follower", func() bool {
		leader, follower = "", -1
		for i, port := range client {
			switch status := srvr("127.0.0.1:" + port); {
			case strings.Contains(status, "Mode: leader"):
				leader = "127.0.0.1:" + port
			case strings.Contains(status, "Mode: follower"):
				follower = i
			}
		}
		return leader != "" && follower >= 0
	})

	observer := dial(t, leader, 20*tick)
	var sessions [many]*ops.Conn
	var nodes [many]string
	var gone [many]<-chan ops.Event
	var write sync.WaitGroup
	killed := make(chan struct{})
	for i := range sessions {
		sessions[i] = dial(t, "127.0.0.1:"+client[follower], 2*tick+time.Duration(i)*tick/many)
		nodes[i] = create(t, sessions[i], fmt.Sprintf("/n%d", i), ops.CreateOptions{Ephemeral: true})

		// A follower can apply a write before the leader does, and a sync on the leader does not wait for that.
		testwait.Until(t, "the leader has "+nodes[i], func() bool {
			_, exists, err := observer.Exists(t.Context(), nodes[i])
			require.NoError(t, err, "Exists")
			return exists
		})

		_, _, events, err := observer.ExistsW(t.Context(), nodes[i])
		require.NoError(t, err, "ExistsW")
		gone[i] = events

		write.Go(func() {
			for {
				select {
				case <-killed:
					return
				case <-time.After(50 * time.Millisecond): // write often, so that one write happens just before the follower is killed
					_ = sessions[i].Confirm(t.Context(), nodes[i]) // fails once the follower is killed
				}
			}
		})
	}
	t.Cleanup(write.Wait)

	// expiryTimes returns the times at which the leader plans to expire the test's sessions. These times advance when
	// the follower tells the leader that the sessions are active.
	expiryTimes := func() (all string) {
		text := must.Get(wiretest.Word(leader, "dump"))(t)
		text, _, _ = strings.Cut(text, "ephemeral nodes")
		when := ""
		for line := range strings.Lines(text) {
			if strings.Contains(line, "expire at") {
				when = line
			}
			for _, c := range sessions {
				if strings.TrimSpace(line) == fmt.Sprintf("0x%x", uint64(c.SessionID())) {
					all += line + when
				}
			}
		}
		return all
	}

	// The follower periodically reports its active sessions to the leader. Wait until just before the next report, when
	// the leader's information is oldest. Retry if the sleep overshoots that report.
	for missed := true; missed; {
		before := expiryTimes()
		testwait.Until(t, "the follower reports", func() bool { return expiryTimes() != before })
		reported := expiryTimes()
		time.Sleep(tick/2 - 400*time.Millisecond)
		missed = expiryTimes() != reported
	}

	text, err := os.ReadFile(fmt.Sprint(pidFile, follower))
	var pid int
	_, bad := fmt.Sscan(string(bytes.TrimSpace(text)), &pid)
	require.NoError(t, err, "ReadFile")
	require.NoError(t, bad, "parsing the follower's PID")
	require.GreaterOrEqual(t, pid, 2, "the follower's PID")

	require.NoError(t, syscall.Kill(pid, syscall.SIGKILL))
	close(killed)

	for i, c := range sessions {
		select {
		case <-gone[i]:
			remaining := c.SessionTimeout() - c.Elapsed()
			t.Logf("session with timeout %v expired %v after the client's estimate", c.SessionTimeout(), -remaining)
			assert.LessOrEqual(t, remaining, time.Duration(0), "time that the client still expects from an expired session with timeout %v", c.SessionTimeout())
		case <-time.After(testwait.Timeout):
			t.Fatal("timed out waiting until the session expires")
		}
	}
}
