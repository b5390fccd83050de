package cmdtest

import (
	"flag"
	"os"
	"path/filepath"
	"testing"

	"github.com/zooctl/zooctl/scripts/scripttest"
)

var update = flag.Bool("update", false, "rewrite generated text and the expected output of scripts")

// Scripts runs every script in the package's testdata/script twice: once invoking zooctl directly, and once
// sending each zooctl command through its shell. Both modes must behave the same. ZOOCTL_TEST_VIA=cli or
// shell selects one mode.
func Scripts(t *testing.T) {
	t.Parallel()
	scripts, err := filepath.Glob("testdata/script/*.txtar")
	if err != nil || len(scripts) == 0 {
		t.Fatal(scripts, err)
	}
	ensemble := scripttest.Start(t)
	for _, mode := range []string{"cli", "shell"} {
		if only := os.Getenv("ZOOCTL_TEST_VIA"); only != "" && only != mode {
			continue
		}
		t.Run(mode, func(t *testing.T) {
			if !*update { // with -update, both modes write the same files
				t.Parallel()
			}
			ensemble.Run(t, mode, *update, scripts)
		})
	}
}
