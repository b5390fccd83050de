//go:build unix

package suites

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
)

// suiteTimeout limits the run time of each suite.
const suiteTimeout = 15 * time.Minute

// maxRetries is how often a failed third-party test is rerun. kazoo's test_rw_lock has a race that fails about one
// run in ten.
const maxRetries = 3

// TestClientLibrarySuitesHaveOnlyKnownFailures runs the test suites of kazoo and go-zookeeper. They run in parallel,
// because they mostly wait.
func TestClientLibrarySuitesHaveOnlyKnownFailures(t *testing.T) {
	testkind.Target(t, "test-client-suites")
	table := expectations(t)
	d := distributionFor(t)

	for _, s := range []struct {
		name  string
		tests int // the minimum number of tests
		run   func(t *testing.T, d distribution, only []string) map[string]outcome
	}{
		{"kazoo", 480, runKazoo},
		{"go-zookeeper", 75, runGoZooKeeper},
	} {
		t.Run(s.name, func(t *testing.T) {
			t.Parallel()

			began := time.Now()
			got := s.run(t, d, nil)
			for range maxRetries {
				failed := unexpectedFailures(s.name, d.engine, got, table)
				if len(failed) == 0 {
					break
				}
				t.Logf("run again: %s", strings.Join(failed, ", "))
				maps.Copy(got, s.run(t, d, failed))
			}

			t.Logf("%s on %s: %s, in %d s", s.name, d.engine, summarize(got), int(time.Since(began).Seconds()))
			assert.GreaterOrEqual(t, len(got), s.tests, "number of tests that ran")
			for _, line := range mismatches(s.name, d.engine, got, table) {
				t.Errorf("the result differs from the table of known failures: %s", line)
			}
		})
	}
}

// suiteCommand is a command that runs all or part of a test suite.
type suiteCommand struct {
	ctx  context.Context
	dir  string
	env  []string
	argv []string
}

// run runs the command and returns its output, even after a failure. It then kills the command's process group,
// because an aborted suite leaves its servers running.
func (s suiteCommand) run() (string, error) {
	cmd := exec.CommandContext(s.ctx, s.argv[0], s.argv[1:]...)
	cmd.Dir = s.dir
	cmd.Env = append(os.Environ(), s.env...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	var out strings.Builder
	cmd.Stdout, cmd.Stderr = &out, &out
	cmd.WaitDelay = 10 * time.Second // leftover servers may keep the output pipe open
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }

	if err := cmd.Start(); err != nil {
		return "", err
	}
	err := cmd.Wait()
	if e := syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL); e != nil && !errors.Is(e, syscall.ESRCH) {
		err = errors.Join(err, e)
	}
	return out.String(), err
}

// completed reports whether a test runner such as pytest ran to the end, given its exit error. The "statuses" argument
// lists the exit codes that only mean that some tests failed.
func completed(err error, statuses ...int) bool {
	if err == nil {
		return true
	}
	var exit *exec.ExitError
	if !errors.As(err, &exit) {
		return false
	}

	for _, status := range statuses {
		if exit.ExitCode() == status {
			return true
		}
	}
	return false
}

// tail shortens text to its last few kilobytes.
func tail(text string) string {
	const maxBytes = 4000
	return text[max(0, len(text)-maxBytes):]
}

// freePorts finds n consecutive free ports and returns the lowest. It searches from port "base" up to 32000, to stay
// below the ephemeral port range.
func freePorts(base, n int) (int, error) {
	for ; base+n < 32000; base += n {
		if allFree(base, n) {
			return base, nil
		}
	}
	return 0, fmt.Errorf("no %d free ports in a row", n)
}

func allFree(base, n int) bool {
	var open []net.Listener
	defer func() {
		for _, l := range open {
			_ = l.Close()
		}
	}()

	for port := base; port < base+n; port++ {
		l, err := net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", port))
		if err != nil {
			return false
		}
		open = append(open, l)
	}
	return true
}

// repository returns the absolute path of the repository's root.
func repository(t *testing.T) string {
	t.Helper()
	dir, err := filepath.Abs("../../..")
	require.NoError(t, err)
	return dir
}
