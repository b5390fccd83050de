package ownprocess

import (
	"runtime"
	"sync"
)

// ReserveThreads starts threads until n goroutines can wait in system calls while another runs. Go keeps idle threads.
func ReserveThreads(n int) {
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
