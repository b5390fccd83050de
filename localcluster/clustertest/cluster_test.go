package clustertest

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
)

// An ensemble stops when its directory is deleted, which happens when a test with its own TMPDIR finishes.
func TestEnsembleIsReusedOnlyWithTheSameTemporaryDirectory(t *testing.T) {
	testkind.Unix(t, "deleting the files of a running server")
	borrow := func(name, tempDir string) (servers string) {
		t.Run(name, func(t *testing.T) {
			t.Setenv("TMPDIR", tempDir)
			servers = borrowEnsemble(t, 1)
		})
		return servers
	}

	dir := t.TempDir()
	first := borrow("first", dir)
	assert.Equal(t, first, borrow("same directory", dir), "servers of a test with the same TMPDIR")
	assert.NotEqual(t, first, borrow("other directory", t.TempDir()), "servers of a test with another TMPDIR")
}
