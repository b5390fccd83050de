package cmd_test

import (
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/scripts/scripttest"
)

func TestMain(m *testing.M) { scripttest.Main(m) }

// TestScript runs the scripts that test commands from more than one package.
func TestScript(t *testing.T) { cmdtest.Scripts(t) }

// Each script in testdata/hints provokes an error or warning, and then runs the command that the message suggests.
func TestCommandsSuggestedByErrorMessagesCanBeRun(t *testing.T) {
	testkind.Slow(t)
	testkind.SkipIfShort(t)
	t.Parallel()
	scripts := must.Get(filepath.Glob("../testdata/hints/*.txtar"))(t)
	require.NotEmpty(t, scripts, "scripts in testdata/hints")
	scripttest.Start(t).RunAdvice(t, scripts)
}
