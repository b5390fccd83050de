//go:build linux || darwin

package cmd_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/scripts/scripttest"
)

// TestKeeperScripts runs the scripts of all commands through the ClickHouse Keeper emulation, except for those
// in testdata/keeper_exceptions.txt.
func TestKeeperScripts(t *testing.T) {
	testkind.Target(t, "keeper")
	text, err := os.ReadFile("testdata/keeper_exceptions.txt")
	if err != nil {
		t.Fatal(err)
	}
	scripts := make(map[string][]string) // by package, because names are unique only within one
	dirs, _ := filepath.Glob("*/testdata/script")
	for _, dir := range append(dirs, "../cmd/testdata/script") {
		scripts[filepath.Base(filepath.Join(dir, "../.."))], _ = filepath.Glob(dir + "/*.txtar")
	}
	for line := range strings.Lines(string(text)) {
		script, _, _ := strings.Cut(line, "#")
		if pkg, name, ok := strings.Cut(strings.TrimSpace(script), "/"); ok {
			i := slices.IndexFunc(scripts[pkg], func(file string) bool { return filepath.Base(file) == name+".txtar" })
			if i < 0 {
				t.Fatalf("the exception %s/%s names no script", pkg, name)
			}
			scripts[pkg] = slices.Delete(scripts[pkg], i, i+1)
		}
	}
	for pkg, files := range scripts {
		if len(files) > 0 {
			t.Run(pkg, func(t *testing.T) {
				t.Parallel()
				scripttest.Start(t).AsKeeper(t).Run(t, "cli", false, files)
			})
		}
	}
}

func TestKeeperDifferences(t *testing.T) {
	t.Parallel()
	scripts, _ := filepath.Glob("testdata/keeper/*.txtar")
	scripttest.Start(t).AsKeeper(t).Run(t, "cli", false, scripts)
}
