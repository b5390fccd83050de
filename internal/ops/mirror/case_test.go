package mirror_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/ops/filetree"
	"github.com/zooctl/zooctl/internal/ops/folder"
	"github.com/zooctl/zooctl/internal/ops/mirror"
	"github.com/zooctl/zooctl/ops"
)

func TestZnodeNamesDifferingOnlyInCaseAreNotMirroredToSameFile(t *testing.T) {
	k := start(t, "/m/DB", "/m/db", "/m/db/x")
	if !filetree.IgnoresCase(k.dir) {
		k.open(mirror.Options{})
		k.expect(map[string]string{".value": "/m", "DB": "/m/DB", "db": "/", "db/.value": "/m/db", "db/x": "/m/db/x"})
		return
	}

	w, m := k.open(mirror.Options{DeleteExtra: true}, "db: this file system ignores case, so it would share a file with /m/DB")
	value, _ := os.ReadFile(filepath.Join(k.dir, "DB"))
	assert.Equal(t, "/m/DB", string(value), "content of the file DB")

	require.NoError(t, k.c.Delete(k.ctx, "/m/DB", ops.Any))
	for len(m.Problems()) > 0 {
		events, err := w.Next(k.ctx)
		require.NoError(t, err)
		require.NoError(t, m.Apply(events))
	}
	value, _ = os.ReadFile(filepath.Join(k.dir, "db", "x"))
	assert.Equal(t, "/m/db/x", string(value), "content of db/x after /m/DB was deleted")

	_, err := folder.Write(k.dir+"-copy", "/m", func(yield func(folder.Znode, error) bool) {
		_ = yield(folder.Znode{}, nil) && yield(folder.Znode{Path: "/DB"}, nil) && yield(folder.Znode{Path: "/db"}, nil)
	})
	require.ErrorIs(t, err, folder.ErrSameFile, "Write error for names that differ only in case")
	assert.Regexp(t, "/m/db: .*/m/DB$", err.Error(), "Write error for names that differ only in case")
}
