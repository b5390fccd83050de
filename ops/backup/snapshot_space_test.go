package backup_test

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops/backup"
)

// fillingDisk is a spool whose disk has room for only half of a write.
type fillingDisk struct{ *os.File }

func (f fillingDisk) Write(p []byte) (int, error) {
	n, _ := f.File.Write(p[:len(p)/2])
	return n, syscall.ENOSPC
}

func TestStableExportFreesAFailedSpoolBeforeItWritesTheFile(t *testing.T) {
	c := dial(t, clustertest.Start(t, 1))
	create(t, c, "/full", "value")
	spool := must.Get(os.Create(filepath.Join(t.TempDir(), "spool")))(t)
	defer spool.Close()

	out := onWrite(func() {
		assert.Zero(t, must.Get(spool.Stat())(t).Size(), "size of the spool while the file is written")
	})
	summary, err := backup.Export(t.Context(), c, "/full", out, backup.ExportOptions{Spool: fillingDisk{spool}})
	require.NoError(t, err, "Export")
	assert.True(t, summary.Stable, "Summary.Stable")
}

// tightDisk is a file on a disk that is full during the first write.
type tightDisk struct {
	*os.File

	wasFull bool
}

func (f *tightDisk) Write(p []byte) (int, error) {
	if f.wasFull {
		return f.File.Write(p)
	}
	f.wasFull = true
	return fillingDisk{f.File}.Write(p)
}

func TestStableSnapshotOfAQuietTreeNeedsRoomForOnlyOneCopy(t *testing.T) {
	c := dial(t, clustertest.Start(t, 1))
	create(t, c, "/tight", "value")
	file := must.Get(os.Create(filepath.Join(t.TempDir(), "copy")))(t)
	defer file.Close()
	tree := &backup.Subtree{Conn: c, Path: "/tight"}

	_, err := tree.StableSnapshot(t.Context(), &tightDisk{File: file}, nil)
	require.NoError(t, err, "StableSnapshot")
	assert.Equal(t, export(t, c, "/tight", backup.ExportOptions{}), must.Get(os.ReadFile(file.Name()))(t), "content of the file")

	_, err = tree.StableSnapshot(t.Context(), fillingDisk{file}, nil)
	assert.ErrorIs(t, err, syscall.ENOSPC, "StableSnapshot on a disk that stays full")
}
