//go:build linux || darwin

package scripttest_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/zooctl/zooctl/scripts/scripttest"
)

func TestMain(m *testing.M) { scripttest.Main(m) }

// The shared script opens sessions that doctor warns about. If the scripts overlap, the doctor command of the
// exclusive script reports those sessions.
func TestExclusiveScriptSeesNoOtherSessions(t *testing.T) {
	// doctor warns about session timeouts below tickTime times syncLimit, which is at least 10s here.
	const shortSession = "exits 1 zooctl lock run /l --session-timeout 9s -- zooctl doctor\nstdout short-session\n"
	dir := t.TempDir()
	var files []string
	for name, text := range map[string]string{
		"shared.txtar":    strings.Repeat(shortSession, 5),
		"exclusive.txtar": "# ensemble: exclusive\n" + strings.Repeat("exec zooctl doctor\n! stdout .\n", 10),
	} {
		file := filepath.Join(dir, name)
		text += "exec zooctl ls / &\nwait\n" // with -race, only scripts that have a background command run
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		files = append(files, file)
	}
	scripttest.Start(t).Run(t, "cli", false, files)
}
