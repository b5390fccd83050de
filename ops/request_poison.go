package ops

import (
	"errors"
	"hash/crc32"
	"slices"
	"sync"

	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/zk/session"
)

// safeWriteBytes is a request size that is too small to exceed any practical jute.maxbuffer.
const safeWriteBytes = 1 << 10

// poisonWriteError returns the error for a write that keeps breaking the connection. It is not [Transient],
// so retry loops stop.
func poisonWriteError(length int) error {
	suspicion := ""
	if length > safeWriteBytes {
		suspicion = "; it may be larger than the servers' jute.maxbuffer"
	}
	return errtext.New(session.ErrWriteKeepsDisconnecting, "the connection was lost %d times during this write of %d bytes%s", maxUnansweredAttempts, length, suspicion)
}

// maxPoisonWrites bounds the size of the disconnects map, which would otherwise accumulate writes that are
// never retried.
const maxPoisonWrites = 4096

// poisonWriteDetector detects poison writes: writes that make the server drop the connection every time, for
// example because they exceed jute.maxbuffer. Recipes resend an unanswered write after checking that it was
// not applied, so they would retry such a write forever. The detector counts the connections lost during each
// distinct write, and rejects the write when the count reaches a limit.
type poisonWriteDetector struct {
	mu          sync.Mutex
	disconnects map[uint32]disconnectCount // keyed by request checksum
}

type disconnectCount struct {
	n        int
	lastConn int32 // connNumber of the last connection counted, so that each counts once
}

// checkLimit rejects a write during which too many connections were lost. It then resets the count, so a later
// call may try again.
func (d *poisonWriteDetector) checkLimit(k *call) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if len(d.disconnects) == 0 {
		return nil
	}
	sum := crc32.ChecksumIEEE(k.encoded)
	if d.disconnects[sum].n < maxUnansweredAttempts {
		return nil
	}
	delete(d.disconnects, sum)
	return poisonWriteError(len(k.encoded))
}

// recordOutcome increments a write's count if the connection was lost, and resets it if the write got a
// reply.
func (d *poisonWriteDetector) recordOutcome(k *call, out callOutcome) {
	d.mu.Lock()
	defer d.mu.Unlock()

	switch {
	case out.err == nil && len(d.disconnects) > 0:
		delete(d.disconnects, crc32.ChecksumIEEE(k.encoded))
	case errors.Is(out.err, errDisconnected) && !k.onlyChecks():
		if d.disconnects == nil || len(d.disconnects) >= maxPoisonWrites {
			d.disconnects = make(map[uint32]disconnectCount)
		}
		sum := crc32.ChecksumIEEE(k.encoded)
		if was := d.disconnects[sum]; was.lastConn != k.transport.connNumber {
			d.disconnects[sum] = disconnectCount{was.n + 1, k.transport.connNumber}
		}
	}
}

// onlyChecks reports whether a request consists only of checks, like the heartbeat of [Conn.Confirm].
// Heartbeats are exempt from the limit and may be retried until the lease runs out.
func (r *request) onlyChecks() bool {
	multi, ok := r.body.(*wire.MultiRequest)
	return ok && !slices.ContainsFunc(multi.Ops, func(op wire.MultiOp) bool { return op.Op != wire.OpCheck })
}
