package watchdog

import (
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/zooctl/zooctl/recipes/runner/internal/shutdown"
)

// sleeper runs a script in a new process group, and returns the process id that it prints.
func sleeper(t *testing.T, script string) int {
	t.Helper()
	sh := exec.Command("sh", "-c", script)
	sh.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	out, err := sh.StdoutPipe()
	if err == nil {
		err = sh.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = syscall.Kill(-sh.Process.Pid, syscall.SIGKILL) })
	var pid int
	if _, err := fmt.Fscan(out, &pid); err != nil {
		t.Fatal(err)
	}
	if pid != sh.Process.Pid {
		_ = sh.Wait() // the sleeper becomes an orphan
	}
	return pid
}

func sleeps(pid int) bool {
	state, err := exec.Command("ps", "-o", "state=", "-p", strconv.Itoa(pid)).Output()
	return err == nil && !strings.Contains(string(state), "Z")
}

func TestJobThatItsGuardNeverReportedIsEnded(t *testing.T) {
	const inOwnSession = "GUARD_TEST_SESSION"
	if os.Getenv(inOwnSession) == "" { // the orphans of other tests would pass for the job
		again := exec.Command(os.Args[0], "-test.run", "^"+t.Name()+"$")
		again.Env, again.SysProcAttr = append(os.Environ(), inOwnSession+"=yes"), &syscall.SysProcAttr{Setsid: true}
		if out, err := again.CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
		return
	}
	const orphan = `sleep 1000 & echo $!`
	older := sleeper(t, orphan)
	requested := time.Now().Add(20 * time.Millisecond) // the stand-in knows a start only to 10 ms
	time.Sleep(time.Until(requested))
	job, neighbour := sleeper(t, orphan), sleeper(t, `echo $$; exec sleep 1000`)

	s := NewSupervisor(nil, func(Report) {}, func() []int { return nil })
	defer s.Close()
	s.TerminateOrphans(0, requested, shutdown.Rules{Grace: time.Minute}, shutdown.Lease{})
	if sleeps(job) {
		t.Error("the job lives on")
	}
	if !sleeps(older) || !sleeps(neighbour) {
		t.Errorf("an older orphan lives: %v; a group with a parent lives: %v", sleeps(older), sleeps(neighbour))
	}
}
