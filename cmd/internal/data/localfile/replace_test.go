package localfile

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/zooctl/zooctl/cmd/internal/report/failure"
)

func TestOnlyCompleteContentReplacesABackup(t *testing.T) {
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
		if text, _ := os.ReadFile(name); kept != step.kept || !errors.Is(err, step.err) || string(text) != step.want {
			t.Errorf("%s: kept %v, %v, and the file has %q", step.text, kept, err, text)
		}
	}
	_, err := ReplaceBackup(t.Context(), filepath.Join(name, "below"), func(*os.File) (bool, error) { return true, nil })
	if !errors.Is(err, failure.ErrNotWritten) {
		t.Error(err)
	}
}
