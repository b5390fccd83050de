package render

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
)

// TestShellMetacharactersAreQuotedInExportStatement evaluates the output of Export in a real shell.
func TestShellMetacharactersAreQuotedInExportStatement(t *testing.T) {
	testkind.Unix(t, "sh")
	dir := t.TempDir()
	for _, value := range []string{
		"", "127.0.0.1:2181,127.0.0.1:2182/app", "a b", "$(touch ran)", "`touch ran`", "x;touch ran", "x\ntouch ran", "it's", `"; touch ran #`, "~", "a&b", "$HOME", "ü", "*",
	} {
		cmd := exec.CommandContext(t.Context(), "sh", "-c", Export("V", value)+"\nprintf %s. \"$V\"; ls")
		cmd.Dir = dir
		out, err := cmd.CombinedOutput()
		assert.NoError(t, err, "evaluating the export of %q", value)
		assert.Equal(t, value, strings.TrimSuffix(string(out), "."), "value of the exported variable")
	}
}
