package runner_test

import (
	"os/exec"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/recipes/runner"
)

// stopDaemon is a script that starts a daemon, terminates it, and waits until it has been reaped.
const stopDaemon = `pid=$(setsid -f sh -c 'echo $$; exec sleep 1000 >&- 2>&-'); kill $pid
	while kill -0 $pid 2>&-; do sleep 0.01; done; exit 3`

func TestTerminatedDaemonIsReaped(t *testing.T) {
	o, err := start(t, t.Context(), stopDaemon, runner.Command{}, nil).wait()
	assert.Equal(t, 3, o.Code, "exit code")
	assert.NoError(t, err, "Run")
}

func TestRunDoesNotReapUnrelatedChildProcesses(t *testing.T) {
	own := exec.Command("true")
	own.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	require.NoError(t, own.Start())
	TestTerminatedDaemonIsReaped(t)
	assert.NoError(t, own.Wait(), "Wait")
}
