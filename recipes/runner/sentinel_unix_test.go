//go:build unix

package runner_test

import (
	"context"
	"os"
	"os/exec"
	"syscall"
	"testing"
	"time"

	"github.com/zooctl/zooctl/localcluster/clustertest"
)

// TestSentinelLeavesAJobWithoutATerminalAlone: under cron or systemd, a job has its process group to itself.
func TestSentinelLeavesAJobWithoutATerminalAlone(t *testing.T) {
	const awaitSentinel = `until pgrep -P $PPID -f 'read [w]itness' >/dev/null; do sleep 0.01; done; `
	for name, script := range map[string]string{
		"it may wait for its group":   `pgrep -g 0 -f 'read [w]itness' || echo fine`,
		"its kill 0 hides no SIGTERM": `trap '' TERM; kill 0; trap 'echo fine; exit' TERM; kill $PPID; while sleep 0.01; do :; done 2>&-`,
	} {
		t.Run(name, func(t *testing.T) {
			self, err := os.Executable()
			if err != nil {
				t.Fatal(err)
			}
			ctx, cancel := context.WithTimeout(t.Context(), clustertest.Patience)
			defer cancel()
			cmd := exec.CommandContext(ctx, self, "sh", "-c", awaitSentinel+script)
			cmd.Env, cmd.WaitDelay = append(os.Environ(), asRunner+"=1"), time.Second
			cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
			if out, err := cmd.Output(); string(out) != "fine\n" {
				t.Errorf("%q (%v)", out, err)
			}
		})
	}
}
