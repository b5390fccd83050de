package hosts_test

import (
	"context"
	"os/exec"
	"syscall"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/scripts/internal/checklog"
)

// TestSurvey runs survey.sh on each host, and reports each check as a subtest.
func TestSurvey(t *testing.T) {
	testkind.Target(t, "hosts")

	for _, host := range []string{"busybox", "linux-3.10", "arm64"} {
		t.Run(host, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), 25*time.Minute)
			defer cancel()

			// The new session keeps the host away from the developer's terminal.
			boot := exec.CommandContext(ctx, "./boot.sh", host, t.TempDir())
			boot.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Pdeathsig: syscall.SIGKILL}
			console, err := boot.CombinedOutput()
			if err != nil || !checklog.Finished(string(console)) {
				t.Fatalf("the host did not finish its checks: %v\n%s", err, console)
			}

			checklog.Report(t, string(console))
		})
	}
}
