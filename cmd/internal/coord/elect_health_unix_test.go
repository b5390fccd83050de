//go:build linux || darwin

package coord_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/ptytest"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/localcluster/clustertest"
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

func TestJobThatSurvivesCtrlCIsCheckedAgain(t *testing.T) {
	t.Parallel()

	dir := t.TempDir()
	cmd := cmdtest.ScriptInContext(t, "{servers: ["+clustertest.Start(t, 1)+"]}",
		`"$0" elect run /e --grace 1s --every 20ms --health 'test ! -e sick && { mkdir passed || touch passed/again; }' -- sh -c '
			trap "touch sick" INT
			read line
			echo "got $line"
			while :; do sleep 0.02; done'`)
	cmd.Dir = dir
	w := ptytest.Start(t, cmd)

	w.Send("input\r")
	w.Expect("got input")
	testwait.Until(t, "a check has passed", cmdtest.FileExists(filepath.Join(dir, "passed", "again")))

	w.Send("\x03")
	w.Expect("has not passed its health check")

	assert.NoError(t, os.Remove(filepath.Join(dir, "sick")), "repairing the job")
	w.Expect("now passes its health check")

	cmdtest.WriteFile(t, filepath.Join(dir, "sick"), "")
	w.Expect("3 health checks in a row failed")
}
