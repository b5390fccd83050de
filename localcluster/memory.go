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

// serverGCPercent is a server's GOGC setting. It trades a little CPU time for less memory, because several
// servers share the machine with the programs under test.
const serverGCPercent = 50

// The Go runtime takes minutes to return memory to the operating system. A server forces this when it becomes
// idle after allocating more than releaseAfterAllocBytes. It is idle if it allocates less than idleAllocBytes in one
// idleInterval.
const (
	idleInterval           = time.Second
	idleAllocBytes         = 1 << 20  // per idleInterval
	releaseAfterAllocBytes = 16 << 20 // bytes, since memory was last returned
)

// reduceMemory makes this process collect garbage more often and return unused memory when it is idle. The
// returned function restores the previous behavior.
func reduceMemory() (end func()) {
	old := debug.SetGCPercent(serverGCPercent)
	ctx, cancel := context.WithCancel(context.Background())
	var wg sync.WaitGroup
	wg.Go(func() { freeMemoryWhenIdle(ctx) })
	return func() {
		cancel()
		wg.Wait()
		debug.SetGCPercent(old)
	}
}

// shareProcessors sets GOMAXPROCS to this server's share of the CPUs. With a higher value, the runtime wastes
// time waking threads for goroutines that other threads have already run.
func shareProcessors(servers int) {
	runtime.GOMAXPROCS(max(runtime.GOMAXPROCS(0)/max(servers, 1), 1))
}

// syncTimerSlack is longer than an fsync on a fast disk, and much shorter than a Raft tick.
const syncTimerSlack = time.Millisecond

// keepProcessorDuringSyncs stops the runtime from switching threads for each short fsync.
//
// The runtime's monitor thread polls every 20 µs. If it finds the only processor in a system call, it hands the
// processor to another thread. For a single write, the polling and the thread switches take a third of the
// servers' CPU time. Timer slack makes the monitor poll less often, so that a short fsync returns first. In exchange,
// other requests wait longer for the handoff during a slow fsync.
func keepProcessorDuringSyncs(processors int, fsync bool) {
	if processors == 1 && fsync {
		setTimerSlack(syncTimerSlack)
	}
}

// freeMemoryWhenIdle returns unused memory to the operating system whenever the server becomes idle, until
// ctx is done.
func freeMemoryWhenIdle(ctx context.Context) {
	sample := []metrics.Sample{{Name: "/gc/heap/allocs:bytes"}}
	allocated := func() uint64 {
		metrics.Read(sample)
		return sample[0].Value.Uint64()
	}

	allocatedAtLastRelease := uint64(0)
	for {
		select { // wait for a garbage collection, so that an idle process does not poll
		case <-ctx.Done():
			return
		case <-nextCollection():
		}

		now, last := allocated(), uint64(0)
		for now-last >= idleAllocBytes {
			if !await.Sleep(ctx, idleInterval) {
				return
			}
			last, now = now, allocated()
		}

		if now-allocatedAtLastRelease > releaseAfterAllocBytes {
			debug.FreeOSMemory()
			allocatedAtLastRelease = now
		}
	}
}

// nextCollection returns a channel that is closed after the next garbage collection.
func nextCollection() <-chan struct{} {
	done := make(chan struct{})
	runtime.AddCleanup(new([64]byte), func(c chan struct{}) { close(c) }, done)
	return done
}
