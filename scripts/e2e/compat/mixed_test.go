package compat

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/scripts/scripttest"
)

// TestRecipesWorkBesideLastRelease simulates an upgrade, during which the last release and the current build share an
// ensemble. Each script in mixed/*.sh uses two executables, $A and $B. The script runs twice: once with the release as
// $A, and once with the release as $B.
func TestRecipesWorkBesideLastRelease(t *testing.T) {
	all := releases(t)
	needHistory(t)
	t.Parallel()

	scripts, err := filepath.Glob("mixed/*.sh")
	require.NoError(t, err)
	require.NotEmpty(t, scripts, "scripts in the mixed directory")
	helpers := readFile(t, "mixed/helpers.bash")
	old := strings.TrimSpace(output(t, ".", "./build.sh", string(all[len(all)-1])))

	dir := t.TempDir()
	var files []string
	for _, script := range scripts {
		for direction, programs := range map[string][2]string{"old-new": {old, "zooctl"}, "new-old": {"zooctl", old}} {
			text := fmt.Sprintf("env 'A=%s' 'B=%s'\nexec bash -c '. ./helpers.bash; . ./test.sh'\n-- helpers.bash --\n%s-- test.sh --\n%s",
				programs[0], programs[1], helpers, readFile(t, script))
			name := strings.TrimSuffix(filepath.Base(script), ".sh") + "-" + direction + ".txtar"
			files = append(files, writeFile(t, filepath.Join(dir, name), text))
		}
	}

	scripttest.Start(t).Run(t, "cli", false, files)
}
