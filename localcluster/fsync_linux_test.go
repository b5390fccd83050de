package localcluster_test

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster"
	"github.com/zooctl/zooctl/ops"
)

// interval is the start and end time of a write request or a system call.
type interval struct{ begin, end time.Time }

// TestWriteIsAcknowledgedOnlyAfterQuorumCallsFsync uses strace to check that a quorum of servers completes an fsync
// between each write request and its reply. Killing servers cannot prove this, because the kernel keeps a killed
// process's unsynced writes.
func TestWriteIsAcknowledgedOnlyAfterQuorumCallsFsync(t *testing.T) {
	testkind.Slow(t)
	testkind.Embedded(t, "the test does not use the Apache engine")
	strace := testkind.Program(t, "strace")

	ctx := useTempStateDir(t)
	_, st := startCluster(t, ctx, localcluster.Spec{Name: "sync", Size: 3})

	dir := t.TempDir()
	var tracers []*exec.Cmd
	for _, n := range st.Nodes {
		tracers = append(tracers, attachStrace(t, strace, n.PID, filepath.Join(dir, strconv.Itoa(n.ID))))
	}

	var writes []interval
	for _, server := range st.Servers {
		conn := dial(t, ctx, server)
		must.Get(conn.Create(ctx, "/f"+server[strings.LastIndex(server, ":")+1:], nil, ops.CreateOptions{}))(t)
		for i := range 20 {
			begin := time.Now()
			must.Get(conn.Set(ctx, "/f"+server[strings.LastIndex(server, ":")+1:], fmt.Append(nil, i), ops.Any))(t)
			writes = append(writes, interval{begin, time.Now()})
		}
	}

	var synced [][]interval
	for i, c := range tracers {
		_ = c.Process.Signal(os.Interrupt) // strace detaches and exits
		_ = c.Wait()                       // Wait reports the interrupt as an error
		synced = append(synced, readFsyncCalls(t, filepath.Join(dir, strconv.Itoa(i+1))))
	}

	for _, w := range writes {
		quorum := 0
		for _, spans := range synced {
			for _, s := range spans {
				if !s.begin.Before(w.begin) && !s.end.After(w.end) {
					quorum++
					break
				}
			}
		}
		assert.GreaterOrEqual(t, quorum, 2, "servers that called fsync during a write that took %v", w.end.Sub(w.begin))
	}

	t.Logf("%d writes; the servers called fsync %d, %d and %d times", len(writes), len(synced[0]), len(synced[1]), len(synced[2]))
}

// attachStrace starts strace on a process and waits until it has attached.
func attachStrace(t *testing.T, strace string, pid int, out string) *exec.Cmd {
	t.Helper()
	c := exec.CommandContext(context.Background(), strace, "-f", "-ttt", "-T", "-e", "trace=fsync,fdatasync", "-o", out, "-p", strconv.Itoa(pid))
	stderr := must.Get(c.StderrPipe())(t)
	require.NoError(t, c.Start())
	t.Cleanup(func() { _ = c.Process.Kill() }) // strace is still running only if the test failed early

	messages := bufio.NewScanner(stderr)
	for messages.Scan() {
		if strings.Contains(messages.Text(), "attached") {
			go func() { // drain stderr until strace exits
				for messages.Scan() {
				}
			}()
			return c
		}
	}
	t.Fatalf("strace exited without attaching: %v", messages.Err())
	return nil
}

var syncCall = regexp.MustCompile(`^(\d+) +(\d+)\.(\d{6}) (?:(?:fsync|fdatasync)\(.*\) += 0|<\.\.\. (?:fsync|fdatasync) resumed>\) += 0) <(\d+\.\d+)>$`)

// readFsyncCalls returns the successful calls in an strace log. If threads overlap, strace splits a call into an
// "unfinished" line with the start time and a "resumed" line with the duration.
func readFsyncCalls(t *testing.T, file string) []interval {
	t.Helper()
	b := must.Get(os.ReadFile(file))(t)

	var all []interval
	begun := map[string]time.Time{}
	for line := range strings.Lines(string(b)) {
		line = strings.TrimSuffix(line, "\n")
		fields := strings.Fields(line)
		if len(fields) < 3 {
			continue
		}
		at, err := strconv.ParseFloat(fields[1], 64)
		if err != nil {
			continue
		}
		when := time.UnixMicro(int64(at * 1e6))

		if strings.HasSuffix(line, "<unfinished ...>") {
			begun[fields[0]] = when
			continue
		}

		m := syncCall.FindStringSubmatch(line)
		if m == nil {
			continue
		}
		took := must.Get(time.ParseDuration(m[4] + "s"))(t)
		begin := when
		if b, ok := begun[fields[0]]; ok && strings.Contains(line, "resumed>") {
			begin = b
			delete(begun, fields[0])
		}
		all = append(all, interval{begin, begin.Add(took)})
	}
	return all
}
