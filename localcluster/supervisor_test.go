package localcluster

import (
	"testing"
	"time"
)

// TestEndWhileEnding: a supervisor that was told to remove its cluster, and finds its
// directory gone before it has answered, ends all the same. It once waited for ever for
// a turn that was never given back.
func TestEndWhileEnding(t *testing.T) {
	dir := t.TempDir()
	lock, err := lockDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	s := &supervisor{operationSemaphore: make(chan struct{}, 1), shutdownDone: make(chan struct{}), lock: lock}
	s.Dir = dir
	if err := s.shutdown(true); err != nil { // what 'down' does
		t.Fatal(err)
	}
	if isCurrentLock(s.lock, s.Dir) {
		t.Fatal("the lock is still there")
	}
	done := make(chan error, 1)
	go func() { done <- s.shutdown(false) }() // what the look at the lock does; waited for below
	close(s.shutdownDone)                     // 'down' has answered
	select {
	case err := <-done:
		if err != nil {
			t.Error(err)
		}
	case <-time.After(time.Minute):
		t.Fatal("the supervisor never ends")
	}
}
