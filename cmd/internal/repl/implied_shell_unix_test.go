//go:build linux || darwin

package repl_test

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/cmd/internal/screen/screentest"
	"github.com/zooctl/zooctl/localcluster/clustertest"
)

func TestServersFlagWithoutSubcommandOpensInteractiveShell(t *testing.T) {
	t.Parallel()
	w := shellIn(t, t.TempDir(), "-z", clustertest.Start(t, 1), "--read-only")
	w.Send("ls /; create /b\r")
	w.Shows("zookeeper")
	w.Shows("create /b: the connection is read-only")
}

func TestBareCommandOnATerminalWarnsOnlyOfPipedInput(t *testing.T) {
	t.Parallel()

	for script, wantWarning := range map[string]bool{
		`"$0"`:               false,
		`"$0" < /dev/null`:   false,
		`echo "ls /" | "$0"`: true,
	} {
		cmd := exec.Command("sh", "-c", script+`; echo "finished with $?"`, os.Args[0])
		cmd.Env = append(cmdtest.Env(t.TempDir()), "ZOOCTL_PAGER=cat")

		screen := screentest.Start(t, cmd, 100, 100)
		screen.Shows("finished with 0")
		assert.Equal(t, wantWarning, strings.Contains(screen.Text(), "nothing was run"), "whether %s warns", script)
	}
}
