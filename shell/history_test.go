package shell

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestHistoryReportsWhyItsDirectoryCannotBeCreated(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "state")
	var got error
	h := openHistory(filepath.Join(dir, "history"), func(err error) { got = err })
	require.NoError(t, os.WriteFile(dir, nil, 0o600))
	h.add("pwd")
	require.ErrorContains(t, got, "mkdir", "reason for not saving the history")
}
