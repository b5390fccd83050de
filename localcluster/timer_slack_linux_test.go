//go:build !cgo

package localcluster

import (
	"runtime"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"golang.org/x/sys/unix"
)

// The setting must reach threads that already exist, because the runtime's monitor is one of them.
func TestOnlyServerWithOneProcessorAndFsyncRaisesTimerSlack(t *testing.T) {
	runtime.LockOSThread() // other goroutines must use another thread
	defer runtime.UnlockOSThread()

	threadSlack := func() time.Duration {
		ns, err := unix.PrctlRetInt(unix.PR_GET_TIMERSLACK, 0, 0, 0, 0)
		assert.NoError(t, err)
		return time.Duration(ns)
	}
	initial := threadSlack()
	defer setTimerSlack(initial)

	slackAfter := func(processors int, fsync bool) time.Duration {
		done := make(chan struct{})
		go func() {
			defer close(done)
			keepProcessorDuringSyncs(processors, fsync)
		}()
		<-done
		return threadSlack()
	}
	assert.Equal(t, initial, slackAfter(2, true), "timer slack with two processors")
	assert.Equal(t, initial, slackAfter(1, false), "timer slack without fsync")
	assert.Equal(t, syncTimerSlack, slackAfter(1, true), "timer slack with one processor and fsync")
}
