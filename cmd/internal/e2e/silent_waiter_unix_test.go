//go:build linux || darwin

package e2e_test

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/cmd/internal/screen/screentest"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster/clustertest"
)

// Waiters that xargs starts share a terminal with the job that holds the lock.
func TestWaitersWithRedirectedStdinPrintNothing(t *testing.T) {
	testkind.Slow(t)
	testkind.SkipIfShort(t)
	t.Parallel()

	// The first job outlasts the delay of every status line.
	const job = ` -- sh -c 'printf "job... "; [ -e ran ] || sleep 3; touch ran; echo ok'`
	for _, command := range []string{"lock run /l", "semaphore run /s --permits 1", "elect run /e"} {
		t.Run(command, func(t *testing.T) {
			t.Parallel()
			cmd := exec.Command("bash", "-c", `seq 2 | xargs -P2 -I{} "$0" `+command+job, os.Args[0])
			cmd.Dir = t.TempDir()
			cmd.Env = append(cmdtest.Env(t.TempDir()), "ZOOCTL_SERVERS="+clustertest.Start(t, 1))

			screen := screentest.Start(t, cmd, 80, 10)
			assert.Equal(t, 0, screen.Ends(), "exit code of xargs")
			screen.Until("the end of both jobs", func() bool { return strings.Count(screen.Seen(), "ok\r\n") == 2 })

			assert.Equal(t, "job... ok\r\njob... ok\r\n", screen.Seen(), "output")
		})
	}
}
