package localcluster

import (
	"context"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"sync"
	"time"

	"github.com/zooctl/zooctl/internal/await"
)

// serverGC is GOGC of a server: it uses less memory and a little more CPU time, since several servers share
// the machine with the programs under test.
const serverGC = 50

// Go's runtime returns memory to the system only after minutes. A server does it when it has allocated less
// than quietBytes in restTime, after more than busyBytes.
const (
	restTime   = time.Second
	quietBytes = 1 << 20  // bytes, in restTime
	busyBytes  = 16 << 20 // bytes, since memory was last returned
)

// reduceMemory reduces the memory use of this process until the returned function is called.
func reduceMemory() (end func()) {
	old := debug.SetGCPercent(serverGC)
	ctx, cancel := context.WithCancel(context.Background())
	var wg sync.WaitGroup
	wg.Go(func() { giveBack(ctx) }) // ends with ctx
	return func() {
		cancel()
		wg.Wait()
		debug.SetGCPercent(old)
	}
}

// shareProcessors sets GOMAXPROCS to this server's share of the processors. With more, Go's runtime wakes
// threads for goroutines that others have run by then.
func shareProcessors(servers int) {
	runtime.GOMAXPROCS(max(runtime.GOMAXPROCS(0)/max(servers, 1), 1))
}

// giveBack returns unused memory to the system while the server is idle. It ends with ctx.
func giveBack(ctx context.Context) {
	sample := []metrics.Sample{{Name: "/gc/heap/allocs:bytes"}}
	allocated := func() uint64 {
		metrics.Read(sample)
		return sample[0].Value.Uint64()
	}
	given := uint64(0)
	for {
		select { // an idle process only wakes up for its collections
		case <-ctx.Done():
			return
		case <-nextCollection():
		}
		now, last := allocated(), uint64(0)
		for now-last >= quietBytes {
			if !await.Pause(ctx, restTime) {
				return
			}
			last, now = now, allocated()
		}
		if now-given > busyBytes {
			debug.FreeOSMemory()
			given = now
		}
	}
}

// nextCollection returns a channel that is closed after the next garbage collection.
func nextCollection() <-chan struct{} {
	done := make(chan struct{})
	runtime.AddCleanup(new([64]byte), func(c chan struct{}) { close(c) }, done)
	return done
}
