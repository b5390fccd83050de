package cmd_test

import (
	"flag"
	"os"
	"path/filepath"
	"testing"

	"github.com/zooctl/zooctl/internal/testkind"
	"github.com/zooctl/zooctl/scripts/scripttest"
)

func TestMain(m *testing.M) { scripttest.Main(m) }

// TestScript runs every script twice: with zooctl as the command line, and with each
// zooctl line sent through the shell. The two must not differ. ZOOCTL_TEST_VIA=cli or shell
// selects one of them.
func TestScript(t *testing.T) {
	t.Parallel()
	scripts, err := filepath.Glob("../testdata/script/*.txtar")
	if err != nil || len(scripts) == 0 {
		t.Fatal(scripts, err)
	}
	update := flag.Lookup("update").Value.String() == "true"
	ensemble := scripttest.Start(t)
	for _, mode := range []string{"cli", "shell"} {
		if only := os.Getenv("ZOOCTL_TEST_VIA"); only != "" && only != mode {
			continue
		}
		t.Run(mode, func(t *testing.T) {
			if !update { // both would write the same files
				t.Parallel()
			}
			ensemble.Run(t, mode, update, scripts)
		})
	}
}

// TestAdvice runs the scripts that provoke hints and follow them.
func TestAdvice(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	scripts, err := filepath.Glob("../testdata/advice/*.txtar")
	if err != nil || len(scripts) == 0 {
		t.Fatal(scripts, err)
	}
	scripttest.Start(t).RunAdvice(t, scripts)
}
