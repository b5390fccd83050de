package localcluster

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
)

// The supervisor, a background process that manages a local cluster, shuts down if its lock file disappears. Deleting
// the cluster both stops the supervisor and removes that file, so two shutdowns can overlap.
func TestSecondSupervisorShutdownDoesNotDeadlock(t *testing.T) {
	dir := t.TempDir()
	lock := must.Get(lockDir(dir))(t)
	s := &supervisor{operationSemaphore: make(chan struct{}, 1), shutdownDone: make(chan struct{}), lock: lock}
	s.Dir = dir

	require.NoError(t, s.shutdown(true)) // simulate the shutdown that Cluster.Down requests
	require.False(t, isCurrentLock(s.lock, s.Dir), "the lock file still exists after shutdown")

	done := make(chan error, 1)
	go func() { done <- s.shutdown(false) }() // simulate the shutdown that the missing lock file triggers
	close(s.shutdownDone)                     // signal that the first shutdown has finished
	select {
	case err := <-done:
		assert.NoError(t, err)
	case <-time.After(testwait.Timeout):
		t.Fatal("timed out waiting for the second shutdown")
	}
}
