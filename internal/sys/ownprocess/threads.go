package ownprocess

import (
	"runtime"
	"sync"
)

var reserveOnce sync.Once

// ReserveThreads starts spare threads, so that the Go runtime need not start one later, when a system call
// blocks and the process limit may have been reached. Only the first call has an effect; Go keeps idle
// threads. Call it after signal.Notify, which occupies threads itself.
func ReserveThreads() { reserveOnce.Do(func() { startThreads(3) }) }

// startThreads makes the runtime create threads by locking n goroutines to separate threads at the same time.
func startThreads(n int) {
	var locked, done sync.WaitGroup
	locked.Add(n)
	for range n {
		done.Go(func() {
			runtime.LockOSThread()
			defer runtime.UnlockOSThread()
			locked.Done()
			locked.Wait()
		})
	}
	done.Wait()
}
