//go:build unix

package cmd

import (
	"os"
	"os/exec"
	"strconv"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster/clustertest"
)

// waitingLines has, for each command with -w, lines that prepare the znode /p, then a line that would wait there
// forever, and optionally one that need not wait.
var waitingLines = map[string]struct {
	prepare         []string
	blocks, returns string
}{
	"wait":           {nil, "/p", "/"},
	"health":         {nil, "-z 127.0.0.1:1", "--alone"},
	"lock run":       {[]string{"create -p /p/lock-0000000000"}, "/p -- true", "/q -- true"},
	"lock hold":      {[]string{"create -p /p/lock-0000000000"}, "/p --pid PID", ""},
	"semaphore run":  {[]string{"semaphore take /p --id a --permits 1"}, "/p --permits 1 -- true", "/q --permits 1 -- true"},
	"semaphore take": {[]string{"semaphore take /p --id a --permits 1"}, "/p --id b", "/q --id b --permits 1"},
	"elect run":      {[]string{"create -p /p/_c_0-latch-0000000000"}, "/p -- true", "/q -- true"},
	"elect resign":   {[]string{"create -p /p/_c_0-latch-0000000000"}, "/p", ""},
	"barrier wait":   {[]string{"barrier set /p"}, "/p", "/q"},
	"barrier enter":  {nil, "/p -n 2", "/q -n 1"},
	"barrier run":    {nil, "/p -n 2 -- true", "/q -n 1 -- true"},
	"latch wait":     {[]string{"latch create /p 1"}, "/p", ""},
	"group wait":     {nil, "/p", ""},
	"queue pop":      {[]string{"queue push /q x"}, "/p", "/q"},
	"pool wait":      {[]string{"pool submit /p x", "pool init /q"}, "/p", "/q"},
	"pool drain":     {[]string{"pool init /p", "create -p /p/workers/w {}", "pool init /q"}, "/p", "/q"},
}

func TestEveryCommandChecksOnceAtWaitZero(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	servers := clustertest.Start(t, 1)
	each(Tree(), func(c *cobra.Command) {
		if c.Flags().Lookup("wait") == nil {
			return
		}
		name := cli.CommandName(c)
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			lines, ok := waitingLines[name]
			if !ok || !spec.HasWaitFlag(c) {
				t.Fatal("declare -w with spec.WaitFlag, and add the command to waitingLines")
			}
			root := "/" + strings.ReplaceAll(name, " ", "-")
			expand := strings.NewReplacer(" /p", " "+root+"-p", " /q", " "+root+"-q", "PID", strconv.Itoa(os.Getpid()))
			run := func(line string, want int) {
				t.Helper()
				zooctl := exec.CommandContext(t.Context(), os.Args[0], strings.Fields(expand.Replace(line))...)
				zooctl.Env = []string{
					"ZOOCTL_TEST_MAIN=yes", "GORACE=atexit_sleep_ms=0", "PATH=" + os.Getenv("PATH"), "HOME=" + t.TempDir(),
					"ZOOCTL_SERVERS=" + servers,
				}
				if out, _ := zooctl.CombinedOutput(); zooctl.ProcessState.ExitCode() != want {
					t.Fatalf("%s: %v, want exit %d: %s", line, zooctl.ProcessState, want, out)
				}
			}
			for _, line := range lines.prepare {
				run(line, exit.OK)
			}
			run(name+" -w 0 "+lines.blocks, exit.NotNow)
			if lines.returns != "" {
				run(name+" -w 0 "+lines.returns, exit.OK)
			}
		})
	})
}
