//go:build linux || darwin

package coord_test

import (
	"path/filepath"
	"testing"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/shell/ptytest"
)

// In a pipeline, the terminal goes to whichever process group asks for it. The check must not get it that way.
func TestHealthCheckLeavesTheTerminalToTheJob(t *testing.T) {
	t.Parallel()

	dir := t.TempDir()
	cmd := cmdtest.ScriptInContext(t, "{servers: ["+clustertest.Start(t, 1)+"]}",
		`"$0" elect run /e --every 20ms --health 'touch checking; read line < /dev/tty' -- sh -c '
			until [ -e typed ]; do sleep 0.02; done
			read line
			echo "the job read [$line]"' | cat`)
	cmd.Dir = dir
	w := ptytest.Start(t, cmd)

	testwait.Until(t, "the check runs", cmdtest.FileExists(filepath.Join(dir, "checking")))
	w.Send("hello\r")
	w.Expect("hello")
	cmdtest.WriteFile(t, filepath.Join(dir, "typed"), "")

	w.Expect("the job read [hello]")
	w.Ends()
}
