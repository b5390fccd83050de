//go:build linux || darwin

package repl_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/ptytest"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

func TestPromptShowsTheFirstServerAndChroot(t *testing.T) {
	servers := clustertest.Start(t, 3)
	cmd := exec.Command(os.Args[0], "shell")
	cmd.Env = append(cmdtest.Env(t.TempDir()), "ZOOCTL_SERVERS="+servers+"/app")
	w := ptytest.Start(t, cmd)
	w.Expect(testzk.First(servers) + "/app /> ")
	w.Send("exit\r")
	w.Ends()
}

// Besides the color of the prompt, the test checks that the completion menu shows znode sizes, and that the history
// file omits a command that contains a password.
func TestPromptIsRedForWriteProtectedEnsemble(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 1)
	conn := testzk.Dial(t, servers)
	for _, path := range []string{"/app/config/one", "/app/other"} {
		must.Get(conn.Create(t.Context(), path, []byte("12345"), ops.CreateOptions{Parents: true}))(t)
	}

	home := t.TempDir()
	config := filepath.Join(home, ".config", "zooctl")
	require.NoError(t, os.MkdirAll(config, 0o700))
	text := "contexts:\n  prod: {servers: ['" + testzk.First(servers) + "'], read_only: true, protected: true}\n"
	require.NoError(t, os.WriteFile(filepath.Join(config, "config.yaml"), []byte(text), 0o600))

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
	history := must.Get(os.ReadFile(filepath.Join(home, ".local", "state", "zooctl", "history-prod")))(t)
	assert.Equal(t, "get /app/other\nexit\n", string(history), "history file")
}
