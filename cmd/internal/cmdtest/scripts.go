package cmdtest

import (
	"cmp"
	"flag"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/scripts/scripttest"
)

var update = flag.Bool("update", false, "rewrite generated text and the expected output of scripts")

// Scripts runs the scripts in the package's testdata/script that belong to the selected test tiers. With
// ZOOCTL_TEST_VIA=shell, each zooctl command is sent through zooctl's shell, where it must behave the same.
func Scripts(t *testing.T) {
	t.Parallel()
	scripts, err := filepath.Glob("testdata/script/*.txtar")
	if err != nil || len(scripts) == 0 {
		t.Fatalf("found no scripts in testdata/script (error: %v)", err)
	}

	scripts = slices.DeleteFunc(scripts, func(file string) bool { return !testkind.RunsScript(t, file) })
	if len(scripts) == 0 {
		t.Skip("no script of this package is in the selected tier")
	}

	ensemble := scripttest.Start(t)
	mode := cmp.Or(os.Getenv("ZOOCTL_TEST_VIA"), "cli")
	t.Run(mode, func(t *testing.T) { ensemble.Run(t, mode, *update, scripts) })
}
