package cmdtest

import (
	"bufio"
	"bytes"
	"net"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"testing"

	"github.com/zooctl/zooctl/internal/testutil/testproc"
)

// StartServer starts 'zooctl server' and returns once it listens.
func StartServer(t *testing.T, home, file string) *exec.Cmd {
	t.Helper()

	exe, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}

	cmd := exec.Command(exe, "server", "--config", file)
	cmd.Env = append(os.Environ(), "ZOOCTL_TEST_MAIN=1", "XDG_STATE_HOME="+home)
	testproc.KillOnTestExit(cmd)
	var log bytes.Buffer
	cmd.Stderr = &log
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}

	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	line, err := bufio.NewReader(out).ReadString('\n')

	t.Cleanup(func() {
		if cmd.ProcessState == nil {
			if cmd.Process.Signal(os.Interrupt) != nil { // Windows has no such signal
				_ = cmd.Process.Kill()
			}
			if err := cmd.Wait(); err != nil && runtime.GOOS != "windows" {
				t.Errorf("stopping the server with config %s: %v", file, err)
			}
		}
		if t.Failed() {
			t.Log(log.String())
		}
	})

	if _, _, bad := net.SplitHostPort(strings.TrimSpace(line)); err != nil || bad != nil {
		t.Fatalf("server with config %s: want a listen address on stdout, got %q (read error: %v)", file, line, err)
	}
	return cmd
}
