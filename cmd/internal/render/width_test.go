package render

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/olekukonko/tablewriter/pkg/twwidth"
	"github.com/stretchr/testify/assert"
)

// Cyrillic letters are two columns wide on some East Asian terminals. The settings are read only at startup, so the
// test reruns itself in child processes.
func TestCellsAreCutAndPaddedWithTheSameMeasure(t *testing.T) {
	t.Parallel()
	const childVariable = "WIDTH_TEST_CHILD"
	if os.Getenv(childVariable) == "" {
		for _, settings := range []string{"LC_ALL=ja_JP.UTF-8 TERM=xterm", "LC_ALL=ja_JP.UTF-8 TERM=vt100", "RUNEWIDTH_EASTASIAN=1"} {
			cmd := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$")
			cmd.Env = append(append(os.Environ(), childVariable+"=1"), strings.Fields(settings)...)
			out, err := cmd.CombinedOutput()
			assert.NoError(t, err, "output with %s:\n%s", settings, out)
		}
		return
	}

	for _, text := range []string{"настройки", "設定", "e\u0301", "…", "\x1b[1mbold\x1b[0m"} {
		assert.Equal(t, twwidth.Width(text), Width(text), "Width(%q)", text)
	}

	long := strings.Repeat("я", 30)
	assert.Equal(t, 20, twwidth.Width(Truncate(long, 20)), "width of a truncated name")
	assert.Equal(t, 20, twwidth.Width(ellipsize(long, 20)), "width of a name with an ellipsis")
	assert.Equal(t, 20, twwidth.Width(Wrap(long, 20)[0]), "width of a wrapped line")
}
