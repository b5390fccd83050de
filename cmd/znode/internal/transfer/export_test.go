package transfer

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/ops/backup"
)

func TestExportIsRetriedUntilSubtreeStopsChanging(t *testing.T) {
	attempts := []string{"the first is long", "the second", "third", "never"}
	for stableAt, want := range []string{attempts[0], attempts[1], attempts[2], attempts[2]} {
		f, err := os.Create(filepath.Join(t.TempDir(), "export"))
		require.NoError(t, err)
		n := 0
		s, err := retryUntilStable(f, true, func(w io.Writer) (backup.Summary, error) {
			_, err := io.WriteString(w, attempts[n])
			n++
			return backup.Summary{Stable: n > stableAt}, err
		})
		require.NoError(t, errors.Join(err, f.Close()))
		assert.Equal(t, want, string(must.Get(os.ReadFile(f.Name()))(t)), "exported file if attempt %d is stable", stableAt)
		assert.Equal(t, stableAt < maxExportAttempts, s.Stable, "Summary.Stable if attempt %d is stable", stableAt)
	}
}
