package cmd_test

import (
	"path/filepath"
	"testing"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/scripts/scripttest"
)

func TestMain(m *testing.M) { scripttest.Main(m) }

// TestScript runs the scripts that are about the commands of several groups.
func TestScript(t *testing.T) { cmdtest.Scripts(t) }

// TestHintScripts runs the scripts that provoke hints and follow them.
func TestHintScripts(t *testing.T) {
	testkind.Slow(t)
	testkind.SkipIfShort(t)
	t.Parallel()
	scripts, err := filepath.Glob("../testdata/hints/*.txtar")
	if err != nil || len(scripts) == 0 {
		t.Fatal(scripts, err)
	}
	scripttest.Start(t).RunAdvice(t, scripts)
}
