package compat

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/scripts/scripttest"
)

// This test simulates an upgrade, during which an earlier release of zooctl and the current build share an ensemble.
// Each script in mixed/*.sh uses two executables, $A and $B. The script runs twice: once with the earlier release as
// $A, and once with that release as $B.
func TestOldAndNewZooctlVersionsCanShareLocksAndQueues(t *testing.T) {
	all := releases(t)
	needHistory(t)
	t.Parallel()

	scripts, err := filepath.Glob("mixed/*.sh")
	require.NoError(t, err)
	require.NotEmpty(t, scripts, "scripts in the mixed directory")
	helpers := readFile(t, "mixed/helpers.bash")
	ensemble := scripttest.Start(t)

	for _, r := range all {
		t.Run(string(r), func(t *testing.T) {
			t.Parallel()
			old := strings.TrimSpace(output(t, ".", "./build.sh", string(r)))

			dir := t.TempDir()
			var files []string
			for _, script := range scripts {
				for direction, programs := range map[string][2]string{"old-new": {old, "zooctl"}, "new-old": {"zooctl", old}} {
					text := fmt.Sprintf("env 'A=%s' 'B=%s' RELEASES=%s\nexec bash -c '. ./helpers.bash; . ./test.sh'\n-- helpers.bash --\n%s-- test.sh --\n%s",
						programs[0], programs[1], releasesUpTo(t, r), helpers, readFile(t, script))
					name := strings.TrimSuffix(filepath.Base(script), ".sh") + "-" + direction + ".txtar"
					files = append(files, writeFile(t, filepath.Join(dir, name), text))
				}
			}

			ensemble.Run(t, "cli", false, files)
		})
	}
}
