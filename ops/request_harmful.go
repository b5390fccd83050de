package ops

import (
	"errors"
	"hash/crc32"
	"slices"
	"sync"

	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/internal/zk/session"
	"github.com/zooctl/zooctl/ops/wire"
)

// smallWrite is a length in bytes that every usable jute.maxbuffer allows.
const smallWrite = 1 << 10

// poisonWriteError returns the error for a write that keeps breaking the connection. It is not [Transient],
// so retry loops stop.
func harmfulWriteError(length int) error {
	suspicion := ""
	if length > smallWrite {
		suspicion = "; it may be larger than the servers' jute.maxbuffer"
	}
	return errtext.New(session.ErrCutAtWrite, "the connection was lost %d times at this write of %d bytes%s", maxFailedAtServer, length, suspicion)
}

// maxPoisonWrites bounds the table, which would otherwise accumulate writes that are never retried.
const maxHarmfulWrites = 4096

// poisonWrites counts the connections lost during each distinct write. Recipes resend an unanswered write
// after checking that it was not applied. If the write itself makes servers drop the connection, they would
// retry forever without this limit.
type harmfulWrites struct {
	mu   sync.Mutex
	cuts map[uint32]writeCuts // keyed by request checksum
}

type writeCuts struct {
	n    int
	last int32 // zkTransport.number of the last connection counted
}

// admit rejects a write during which too many connections were lost. It then resets the count, so a later
// call may try again.
func (h *harmfulWrites) admit(k *call) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	if len(h.cuts) == 0 {
		return nil
	}
	sum := crc32.ChecksumIEEE(k.encoded)
	if h.cuts[sum].n < maxFailedAtServer {
		return nil
	}
	delete(h.cuts, sum)
	return harmfulWriteError(len(k.encoded))
}

// recordOutcome records the outcome of a write.
func (h *harmfulWrites) recordOutcome(k *call, out outcome) {
	h.mu.Lock()
	defer h.mu.Unlock()
	switch {
	case out.err == nil && len(h.cuts) > 0:
		delete(h.cuts, crc32.ChecksumIEEE(k.encoded))
	case errors.Is(out.err, errCut) && !k.onlyChecks():
		if h.cuts == nil || len(h.cuts) >= maxHarmfulWrites {
			h.cuts = make(map[uint32]writeCuts)
		}
		sum := crc32.ChecksumIEEE(k.encoded)
		if was := h.cuts[sum]; was.last != k.s.number {
			h.cuts[sum] = writeCuts{was.n + 1, k.s.number}
		}
	}
}

// onlyChecks reports whether a request consists only of checks, like the heartbeat of [Conn.Confirm].
// Heartbeats are exempt from the limit and may be retried until the lease runs out.
func (r *request) onlyChecks() bool {
	multi, ok := r.body.(*wire.MultiRequest)
	return ok && !slices.ContainsFunc(multi.Ops, func(op wire.MultiOp) bool { return op.Op != wire.OpCheck })
}
