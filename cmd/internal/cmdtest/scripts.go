package cmdtest

import (
	"flag"
	"os"
	"path/filepath"
	"testing"

	"github.com/zooctl/zooctl/scripts/scripttest"
)

var update = flag.Bool("update", false, "rewrite generated text and the expected output of scripts")

// Scripts runs every script in the package's testdata/script twice: with zooctl as the command line, and with each
// zooctl line sent through the shell. The two must not differ. ZOOCTL_TEST_VIA=cli or shell selects one of them.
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
			if !*update { // both would write the same files
				t.Parallel()
			}
			ensemble.Run(t, mode, *update, scripts)
		})
	}
}
