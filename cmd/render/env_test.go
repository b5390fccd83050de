package render

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
)

// TestAShellSetsWhatExportIsGiven has a real shell evaluate lines whose values try to be more than
// text.
func TestAShellSetsWhatExportIsGiven(t *testing.T) {
	testkind.Unix(t, "sh")
	dir := t.TempDir()
	for _, value := range []string{
		"", "127.0.0.1:2181,127.0.0.1:2182/app", "a b", "$(touch ran)", "`touch ran`", "x;touch ran", "x\ntouch ran", "it's", `"; touch ran #`, "~", "a&b", "$HOME", "ü", "*",
	} {
		cmd := exec.CommandContext(t.Context(), "sh", "-c", Export("V", value)+"\nprintf %s. \"$V\"; ls")
		cmd.Dir = dir
		if out, err := cmd.CombinedOutput(); err != nil || strings.TrimSuffix(string(out), ".") != value {
			t.Errorf("%q became %q, %v", value, out, err)
		}
	}
}
