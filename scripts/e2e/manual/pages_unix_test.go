//go:build unix

package manual

import (
	"flag"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/scripts/internal/transcript"
)

var update = flag.Bool("update", false, "write the real output into the transcripts that differ")

func TestMain(m *testing.M) { os.Exit(transcript.Main(m)) }

// TestTranscriptsInTheManualMatchActualOutput runs the terminal sessions shown in the manual and compares their output
// with the text.
func TestTranscriptsInTheManualMatchActualOutput(t *testing.T) {
	testkind.Slow(t)
	testkind.SkipIfShort(t)
	t.Parallel()

	files, _ := filepath.Glob("../../../docs/*/*.md")
	total := 0
	for _, file := range append(files, "../../../README.md") {
		page, err := os.ReadFile(file)
		require.NoError(t, err)
		run, _, err := transcript.Count(string(page))
		if err != nil {
			t.Errorf("%s: %v", file, err)
		}

		if total += run; run > 0 {
			t.Run(strings.ReplaceAll(strings.TrimPrefix(file, "../../../"), "/", "_"), func(t *testing.T) {
				t.Parallel()
				checkPage(t, file, string(page))
			})
		}
	}

	if total == 0 {
		t.Error("the manual has no transcripts")
	}
}

// TestBatchGuidesCanBeFollowedTwice checks that the state left by a guide's examples does not change their output.
func TestBatchGuidesCanBeFollowedTwice(t *testing.T) {
	testkind.Slow(t)
	testkind.SkipIfShort(t)
	t.Parallel()
	for _, name := range []string{"coordination.md", "queues.md"} {
		page, err := os.ReadFile("../../../docs/guides/" + name)
		require.NoError(t, err)
		differences, err := transcript.NewSandbox(t).Play(strings.Repeat(string(page), 2))
		require.NoError(t, err, "following %s twice", name)
		require.Empty(t, differences, "differences after following %s twice", name)
	}
}

func checkPage(t *testing.T, file, page string) {
	if python := ".cache/venv/bin/python"; strings.Contains(page, python) { // 'make tools' installs this interpreter, with kazoo
		testkind.Program(t, "../../../"+python)
	}

	sandbox := transcript.NewSandbox(t)
	if *update {
		sandbox.Patience = 15 * time.Second // outdated output of a long-running command is detected only by this timeout
	}

	differences, err := sandbox.Play(page)
	if err != nil {
		t.Errorf("%s:%v", file, err)
	}

	if *update && len(differences) > 0 {
		require.NoError(t, os.WriteFile(file, []byte(transcript.Correct(page, differences)), 0o644))
		return
	}
	for _, d := range differences {
		t.Errorf("%s:%v\nIf the screen is right, run: go test ./scripts/e2e/manual -run '%s' -update", file, d, t.Name())
	}
}
