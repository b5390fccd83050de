package ownprocess

import (
	"runtime"
	"sync"
)

var reserved sync.Once

// ReserveThreads starts spare threads for system calls that are delayed on a busy machine. Go keeps idle
// threads, so only the first call has an effect. Call it after signal.Notify, which occupies threads itself.
func ReserveThreads() { reserved.Do(func() { startThreads(3) }) }

// startThreads starts threads until n goroutines can wait in system calls while another runs.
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
