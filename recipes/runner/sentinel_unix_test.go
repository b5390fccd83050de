//go:build unix

package runner_test

import (
	"context"
	"os"
	"os/exec"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
)

// Run starts a helper process that monitors signals. When there is no terminal, as under cron, the helper must stay out
// of the command's process group. Otherwise it would receive the signals that the command sends with "kill 0".
func TestSignalMonitorRunsOutsideProcessGroupOfCommand(t *testing.T) {
	const awaitSentinel = `until pgrep -P $PPID -f 'read [w]itness' >/dev/null; do sleep 0.01; done; `
	for name, script := range map[string]string{
		"process group contains no sentinel": `pgrep -g 0 -f 'read [w]itness' || echo fine`,
		"SIGTERM is forwarded after kill 0":  `trap '' TERM; kill 0; trap 'echo fine; exit' TERM; kill $PPID; while sleep 0.01; do :; done 2>&-`,
	} {
		t.Run(name, func(t *testing.T) {
			self := must.Get(os.Executable())(t)
			ctx, cancel := context.WithTimeout(t.Context(), testwait.Timeout)
			defer cancel()
			cmd := exec.CommandContext(ctx, self, "sh", "-c", awaitSentinel+script)
			cmd.Env, cmd.WaitDelay = append(os.Environ(), envRunner+"=1"), time.Second
			cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}

			out, err := cmd.Output()
			assert.Equal(t, "fine\n", string(out), "output of the job (error %v)", err)
		})
	}
}
