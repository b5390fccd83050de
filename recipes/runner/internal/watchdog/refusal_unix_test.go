//go:build unix

package watchdog

import (
	"bytes"
	"os/exec"
	"strconv"
	"syscall"
	"testing"
)

func TestGroupThatHasEndedRefusesNoSignal(t *testing.T) {
	job := exec.Command("true")
	job.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if err := job.Start(); err != nil {
		t.Fatal(err)
	}
	defer job.Wait()
	for state := []byte{}; !bytes.Contains(state, []byte("Z")); {
		var err error
		if state, err = exec.Command("ps", "-o", "state=", "-p", strconv.Itoa(job.Process.Pid)).Output(); err != nil {
			t.Fatal(err)
		}
	}
	if isSignalDenied(-job.Process.Pid) {
		t.Error("the user would be told that zooctl may not end the job")
	}
}
