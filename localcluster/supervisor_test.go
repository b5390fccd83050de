package localcluster

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
)

// While the supervisor removes its cluster, its lock file check can notice the missing directory and request another
// shutdown. That second call must return.
func TestSecondSupervisorShutdownDoesNotDeadlock(t *testing.T) {
	dir := t.TempDir()
	lock := must.Get(lockDir(dir))(t)
	s := &supervisor{operationSemaphore: make(chan struct{}, 1), shutdownDone: make(chan struct{}), lock: lock}
	s.Dir = dir
	require.NoError(t, s.shutdown(true)) // as called by Down
	require.False(t, isCurrentLock(s.lock, s.Dir), "the lock file still exists after shutdown")
	done := make(chan error, 1)
	go func() { done <- s.shutdown(false) }() // as called by the lock file check
	close(s.shutdownDone)                     // the reply to Down has been sent
	select {
	case err := <-done:
		assert.NoError(t, err)
	case <-time.After(testwait.Timeout):
		t.Fatal("timed out waiting for the second shutdown")
	}
}
