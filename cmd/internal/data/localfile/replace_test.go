package localfile

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/cmd/internal/report/failure"
)

func TestReplaceBackupKeepsExistingFileIfNewBackupIsIncomplete(t *testing.T) {
	name, broken := filepath.Join(t.TempDir(), "backup"), errors.New("broken")
	for _, step := range []struct {
		text           string
		complete, kept bool
		err            error
		want           string
	}{
		{text: "first part", want: "first part"},
		{text: "whole", complete: true, want: "whole"},
		{text: "part", kept: true, want: "whole"},
		{text: "half", complete: true, err: broken, want: "whole"},
	} {
		kept, err := ReplaceBackup(t.Context(), name, func(f *os.File) (bool, error) {
			_, err := f.WriteString(step.text)
			return step.complete, errors.Join(err, step.err)
		})

		text, _ := os.ReadFile(name)
		assert.Equal(t, step.kept, kept, "ReplaceBackup with %q: whether the old file was kept", step.text)
		assert.ErrorIs(t, err, step.err, "ReplaceBackup with %q", step.text)
		assert.Equal(t, step.want, string(text), "ReplaceBackup with %q: file content", step.text)
	}

	_, err := ReplaceBackup(t.Context(), filepath.Join(name, "below"), func(*os.File) (bool, error) { return true, nil })
	assert.ErrorIs(t, err, failure.ErrNotWritten, "ReplaceBackup error for a path below a regular file")
}
