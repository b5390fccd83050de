package runner_test

import (
	"os/exec"
	"syscall"
	"testing"

	"github.com/zooctl/zooctl/recipes/runner"
)

// stopDaemon starts a daemon, ends it, and waits until the kernel has forgotten it.
const stopDaemon = `pid=$(setsid -f sh -c 'echo $$; exec sleep 1000 >&- 2>&-'); kill $pid
	while kill -0 $pid 2>&-; do sleep 0.01; done; exit 3`

func TestStoppedDaemonIsReaped(t *testing.T) {
	if o, err := start(t, t.Context(), stopDaemon, runner.Command{}, nil).wait(); o.Code != 3 || err != nil {
		t.Errorf("%+v %v", o, err)
	}
}

func TestOtherChildrenOfTheProgramAreNotReaped(t *testing.T) {
	own := exec.Command("true")
	own.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	if err := own.Start(); err != nil {
		t.Fatal(err)
	}
	TestStoppedDaemonIsReaped(t)
	if err := own.Wait(); err != nil {
		t.Error(err)
	}
}
