//go:build linux || darwin

package repl_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/shell/ptytest"
)

// TestPromptNamesTheServers: the prompt has the first server and the chroot of the environment, too.
func TestPromptNamesTheServers(t *testing.T) {
	servers := clustertest.Start(t, 3)
	cmd := exec.Command(os.Args[0], "shell")
	cmd.Env = append(cmdtest.Env(t.TempDir()), "ZOOCTL_SERVERS="+servers+"/app")
	w := ptytest.Start(t, cmd)
	w.Expect(clustertest.First(servers) + "/app /> ")
	w.Send("exit\r")
	w.Ends()
}

// TestPromptOfAContext: the prompt names the context and what it permits, in red where a write
// does harm. Suggestions describe znodes, and the history is the context's own, without secrets.
func TestPromptOfAContext(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 1)
	conn := clustertest.Dial(t, servers)
	for _, path := range []string{"/app/config/one", "/app/other"} {
		if _, err := conn.Create(t.Context(), path, []byte("12345"), ops.CreateOptions{Parents: true}); err != nil {
			t.Fatal(err)
		}
	}
	home := t.TempDir()
	config := filepath.Join(home, ".config", "zooctl")
	if err := os.MkdirAll(config, 0o700); err != nil {
		t.Fatal(err)
	}
	text := "contexts:\n  prod: {servers: ['" + clustertest.First(servers) + "'], read_only: true, protected: true}\n"
	if err := os.WriteFile(filepath.Join(config, "config.yaml"), []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command(os.Args[0], "--context", "prod", "shell")
	cmd.Env = append(os.Environ(), "HOME="+home, "XDG_STATE_HOME=", "XDG_CONFIG_HOME=", "ZOOCTL_SERVERS=", "TERM=xterm", "ZOOCTL_TEST_MAIN=yes", "GORACE=atexit_sleep_ms=0")
	w := ptytest.Start(t, cmd)
	const red = "\x1b[1;31m"
	w.Expect(red + "(read-only) prod /> ")
	w.Send("get /app/")
	w.Expect("0 B, 1 child")
	w.Send("other\r")
	w.Expect("12345")
	w.Expect("prod /> ")
	w.Send("ls / --auth digest:bob:PW\r")
	w.Expect("secrets are not accepted on the command line")
	w.Expect("prod /> ")
	w.Send("exit\r")
	w.Ends()
	if b, err := os.ReadFile(filepath.Join(home, ".local", "state", "zooctl", "history-prod")); err != nil || string(b) != "get /app/other\nexit\n" {
		t.Errorf("the history is %q, %v", b, err)
	}
}
