//go:build unix

package examples_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
)

// The guide's filter must count lines as 'queue push --lines' does, or a resumed push would repeat or omit items.
func TestGuideResumesAFileAfterThePushedItems(t *testing.T) {
	guide := must.Get(os.ReadFile("../../docs/guides/pipelines.md"))(t)
	filter := regexp.MustCompile(`(?m)^(.*events\.txt.*) \| zooctl queue push`).FindSubmatch(guide)
	require.NotNil(t, filter, "the command that resumes events.txt")

	for name, c := range map[string]struct{ input, want string }{
		"empty lines":          {"a\n\nb\n\nc\n", "c\n"},
		"Windows line endings": {"a\r\n\r\nb\r\nc\r\n", "c\r\n"},
		"Latin-1":              {"a\nb\ncaf\xe9\nd\n", "caf\xe9\nd\n"},
	} {
		resume := exec.CommandContext(t.Context(), "sh", "-c", string(filter[1]))
		resume.Dir = t.TempDir()
		resume.Env = append(os.Environ(), "LC_ALL=C.UTF-8", "n=2")
		require.NoError(t, os.WriteFile(filepath.Join(resume.Dir, "events.txt"), []byte(c.input), 0o600))

		assert.Equal(t, c.want, string(must.Get(resume.Output())(t)), "%s: the input after two items", name)
	}
}
