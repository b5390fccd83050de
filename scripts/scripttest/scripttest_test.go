//go:build linux || darwin

package scripttest_test

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testproc"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/scripts/scripttest"
)

func TestMain(m *testing.M) { scripttest.Main(m) }

// runScripts runs the given scripts, keyed by file name, and waits for them to finish.
func runScripts(t *testing.T, scripts map[string]string) {
	t.Helper()
	dir := t.TempDir()
	var files []string
	for name, text := range scripts {
		file := filepath.Join(dir, name)
		text += "exec zooctl ls / &\nwait\n" // under -race, the runner skips scripts that have no background command
		require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
		files = append(files, file)
	}
	t.Run("scripts", func(t *testing.T) { scripttest.Start(t).Run(t, "cli", false, files) })
}

// shared.txtar opens sessions with short timeouts, which 'zooctl doctor' warns about. exclusive.txtar runs 'zooctl
// doctor' and expects no warnings, so it fails if the two scripts use the same servers at the same time.
func TestScriptCanReserveAnEnsembleForItself(t *testing.T) {
	// "zooctl doctor" warns about session timeouts below tickTime*syncLimit. That product is at least 10s on the test
	// servers, so a timeout of 9s triggers the warning.
	const shortSession = "exits 1 zooctl lock run /l --session-timeout 9s -- zooctl doctor\nstdout short-session\n"
	runScripts(t, map[string]string{
		"shared.txtar":    "# servers: 3\n" + strings.Repeat(shortSession, 5),
		"exclusive.txtar": "# servers: 3\n# ensemble: exclusive\n" + strings.Repeat("exec zooctl doctor\n! stdout .\n", 10),
	})
}

func TestEachScriptGetsItsOwnServers(t *testing.T) {
	testkind.Embedded(t, "scripts share the Apache ZooKeeper servers")
	const script = "exec zooctl -z $ENSEMBLE create /outside-chroot\nexec zooctl admin ruok\n"
	runScripts(t, map[string]string{
		"first.txtar":  script + "stdout -count=1 imok\n",
		"second.txtar": script + "stdout -count=1 imok\n",
		"three.txtar":  "# servers: 3\n" + script + "stdout -count=3 imok\n",
	})
}

func TestDaemonStartedByTxtarScriptIsKilledWhenTheScriptEnds(t *testing.T) {
	testkind.Linux(t, "/proc")
	testkind.Embedded(t, "the test does not depend on the servers")
	pidFile := filepath.Join(t.TempDir(), "pid")
	runScripts(t, map[string]string{
		"daemon.txtar": `exec sh -c 'setsid sleep 600 >/dev/null 2>&1 & printf $! >"$0"' '` + pidFile + "'\n",
	})
	pid := must.Get(strconv.Atoi(string(must.Get(os.ReadFile(pidFile))(t))))(t)
	testwait.Until(t, "the daemon has exited", func() bool { return !testproc.IsAlive(pid) })
}
