package compat

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/zooctl/zooctl/scripts/scripttest"
)

// TestMixed runs each release's program beside today's on one ensemble, as during an upgrade. Each script in
// the folder mixed uses two programs, $A and $B, and runs twice: with the release as $A, and as $B.
func TestMixed(t *testing.T) {
	all := releases(t)
	needHistory(t)
	t.Parallel()
	scripts, err := filepath.Glob("mixed/*.sh")
	if err != nil || len(scripts) == 0 {
		t.Fatal(scripts, err)
	}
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
						programs[0], programs[1], upTo(t, r), helpers, readFile(t, script))
					name := strings.TrimSuffix(filepath.Base(script), ".sh") + "-" + direction + ".txtar"
					files = append(files, writeFile(t, filepath.Join(dir, name), text))
				}
			}
			ensemble.Run(t, "cli", false, files)
		})
	}
}
