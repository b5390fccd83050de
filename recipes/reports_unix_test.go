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

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire/wiretest"
)

// TestFollowerDiesBeforeItsReport kills a follower just before it reports to the leader which
// sessions it has heard from. The leader then counts from the report before. No client may
// believe in its session for longer than the leader does, whatever the tick: with one of six
// seconds, reports are three seconds apart.
//
// The leader rounds the end of a session up to a whole tick. So there are sessions of many
// lengths: for some of them next to nothing is added.
func TestFollowerDiesBeforeItsReport(t *testing.T) {
	testkind.SlowOnApache(t)
	t.Parallel()
	testkind.Apache(t, "embedded servers report every 250 ms")
	const tick, many = 6 * time.Second, 20
	var client, quorum, election [3]string
	lines := fmt.Sprintf("tickTime=%d\n", tick.Milliseconds()) // the last of two settings counts
	for i := range client {
		client[i], quorum[i], election[i] = freePort(t), freePort(t), freePort(t)
		lines += fmt.Sprintf("server.%d=127.0.0.1:%s:%s\n", i+1, quorum[i], election[i])
	}
	note := filepath.Join(t.TempDir(), "pid")
	for i := range client {
		startApache(t, []string{"sh", "-c", `echo $$ > "$0"; exec "$@"`, fmt.Sprint(note, i)}, i+1, client[i], lines)
	}
	leader, follower := "", -1
	until(t, "there are a leader and followers", func() bool {
		leader, follower = "", -1
		for i, port := range client {
			switch says := srvr("127.0.0.1:" + port); {
			case strings.Contains(says, "Mode: leader"):
				leader = "127.0.0.1:" + port
			case strings.Contains(says, "Mode: follower"):
				follower = i
			}
		}
		return leader != "" && follower >= 0
	})

	looker := dial(t, leader, 20*tick)
	var sessions [many]*ops.Conn
	var nodes [many]string
	var gone [many]<-chan ops.Event
	var write sync.WaitGroup
	killed := make(chan struct{})
	for i := range sessions {
		sessions[i] = dial(t, "127.0.0.1:"+client[follower], 2*tick+time.Duration(i)*tick/many)
		nodes[i] = create(t, sessions[i], fmt.Sprintf("/n%d", i), ops.CreateOptions{Ephemeral: true})
		if err := looker.Sync(t.Context(), "/"); err != nil {
			t.Fatal(err)
		}
		_, ok, events, err := looker.ExistsW(t.Context(), nodes[i])
		if err != nil || !ok {
			t.Fatal(ok, err)
		}
		gone[i] = events
		write.Go(func() {
			for {
				select {
				case <-killed:
					return
				case <-time.After(50 * time.Millisecond): // often enough: there is a write shortly before the end
					_ = sessions[i].Confirm(t.Context(), nodes[i]) // the last one fails
				}
			}
		})
	}
	t.Cleanup(write.Wait)

	// ends is when the leader means to end the sessions, which a report changes.
	ends := func() (all string) {
		text, err := wiretest.Word(leader, "dump")
		if err != nil {
			t.Fatal(err)
		}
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
	// The moment is what is tested: shortly before the next report, so that the leader has heard
	// nothing of the last seconds. On a busy machine it may be missed.
	for missed := true; missed; {
		before := ends()
		until(t, "the follower reports", func() bool { return ends() != before })
		reported := ends()
		time.Sleep(tick/2 - 400*time.Millisecond)
		missed = ends() != reported
	}
	text, err := os.ReadFile(fmt.Sprint(note, follower))
	var pid int
	if _, bad := fmt.Sscan(string(bytes.TrimSpace(text)), &pid); err != nil || bad != nil || pid < 2 {
		t.Fatal(err, bad)
	}
	if err := syscall.Kill(pid, syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	close(killed)
	for i, c := range sessions {
		select {
		case <-gone[i]:
			believed := c.SessionTimeout() - c.Elapsed()
			t.Logf("session of %v: ended %v after the client gave it up", c.SessionTimeout(), -believed)
			if believed > 0 {
				t.Errorf("session of %v: the servers have ended it, and its client counts on %v more", c.SessionTimeout(), believed)
			}
		case <-time.After(patience):
			t.Fatal("the servers keep the session")
		}
	}
}
