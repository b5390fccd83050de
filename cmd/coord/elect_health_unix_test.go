//go:build linux || darwin

package coord_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/shell/ptytest"
)

// In a pipeline, the terminal goes to whichever process group asks for it. The check must not get it that way.
func TestHealthCheckLeavesTheTerminalToTheJob(t *testing.T) {
	t.Parallel()

	dir := t.TempDir()
	cmd := cmdtest.ScriptInContext(t, "{servers: ["+clustertest.Start(t, 1)+"]}",
		`"$0" elect run /e --every 20ms --health 'mkdir checking && read line < /dev/tty' -- sh -c '
			until [ -e typed ]; do sleep 0.02; done
			sleep 1 # give the check time to take the first line
			read line
			echo "$line" > got' | cat`)
	cmd.Dir = dir
	w := ptytest.Start(t, cmd)

	testwait.Until(t, "the check runs", cmdtest.FileExists(filepath.Join(dir, "checking")))
	w.Send("first\rsecond\r")
	w.Expect("second")
	cmdtest.WriteFile(t, filepath.Join(dir, "typed"), "")

	w.Ends()
	got := must.Get(os.ReadFile(filepath.Join(dir, "got")))(t)
	assert.Equal(t, "first\n", string(got), "the line that the job read")
}
