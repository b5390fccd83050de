package transfer

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"testing"

	"github.com/zooctl/zooctl/ops/backup"
)

func TestExportIsRepeatedUntilItIsStable(t *testing.T) {
	attempts := []string{"the first is long", "the second", "third", "never"}
	for stableAt, want := range []string{attempts[0], attempts[1], attempts[2], attempts[2]} {
		f, err := os.Create(filepath.Join(t.TempDir(), "export"))
		must(t, err)
		n := 0
		s, err := retryUntilStable(f, true, func(w io.Writer) (backup.Summary, error) {
			_, err := io.WriteString(w, attempts[n])
			n++
			return backup.Summary{Stable: n > stableAt}, err
		})
		must(t, errors.Join(err, f.Close()))
		if text, _ := os.ReadFile(f.Name()); string(text) != want || s.Stable != (stableAt < maxExportAttempts) {
			t.Errorf("stable at %d: %q, %+v", stableAt, text, s)
		}
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
