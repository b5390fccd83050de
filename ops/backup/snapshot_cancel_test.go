package backup_test

import (
	"context"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops/backup"
)

// onWrite is a writer that calls a function and discards the data.
type onWrite func()

func (f onWrite) Write(p []byte) (int, error) {
	f()
	return len(p), nil
}

// An export writes its header after the last request, so no failed request can tell it about the cancellation.
func TestStableExportCanBeCanceledWhileItCopiesTheSpool(t *testing.T) {
	c := dial(t, clustertest.Start(t, 1))
	create(t, c, "/canceled", "value")
	spool := must.Get(os.Create(filepath.Join(t.TempDir(), "spool")))(t)
	defer spool.Close()

	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()

	summary, err := backup.Export(ctx, c, "/canceled", onWrite(cancel), backup.ExportOptions{Stable: true, Spool: spool})
	require.ErrorIs(t, err, context.Canceled, "Export")
	assert.False(t, summary.Stable, "Summary.Stable of an incomplete file")
}
