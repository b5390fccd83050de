package datadir

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// openWithoutNewestLogs opens a copy of a sample whose newest snapshot has later changes than its logs. The function
// restore adds the missing logs, as a running server would.
func openWithoutNewestLogs(t *testing.T) (d *Dir, restore func()) {
	t.Helper()
	dir := copySample(t, "3.6")
	logs := open(t, dir).logs
	newest := logs[len(logs)-2:]
	for _, f := range newest {
		require.NoError(t, os.Remove(f.Path))
	}

	restore = func() {
		for _, f := range newest {
			content := readFile(t, samplesDir, "3.6", "datalog", versionDir, filepath.Base(f.Path))
			require.NoError(t, os.WriteFile(f.Path, []byte(content), 0o600))
		}
	}
	return open(t, dir), restore
}

func TestCheckReadsLogsCreatedAfterOpen(t *testing.T) {
	want, err := open(t, filepath.Join(samplesDir, "3.6")).Check(t.Context())
	require.NoError(t, err)

	d, restore := openWithoutNewestLogs(t)
	restore()

	got, err := d.Check(t.Context())
	require.NoError(t, err)
	assert.Empty(t, got.Findings, "findings")
	assert.Equal(t, want.At, got.At, "last transaction")
	assert.Equal(t, want.Logs, got.Logs, "number of logs")
}

func TestLoadReadsLogsCreatedAfterOpen(t *testing.T) {
	d, restore := openWithoutNewestLogs(t)
	restore()
	assertTree(t, d, Point{}, readFile(t, samplesDir, "3.6", "end.yaml"))
}

func TestNewestLogsThatStayMissingAreReported(t *testing.T) {
	d, _ := openWithoutNewestLogs(t)
	report, err := d.Check(t.Context())
	require.NoError(t, err)
	assert.True(t, report.Has(Loss), "want a loss, got %+v", report.Findings)
	assertLoadFails(t, d, Point{}, "missing")
}
