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

// harmfulWriteError is not [Transient], so that loops end at it.
func harmfulWriteError(length int) error {
	suspicion := ""
	if length > smallWrite {
		suspicion = "; it may be larger than the servers' jute.maxbuffer"
	}
	return errtext.New(session.ErrCutAtWrite, "the connection was lost %d times at this write of %d bytes%s", maxFailedAtServer, length, suspicion)
}

// maxHarmfulWrites limits the memory for writes that no caller sends again.
const maxHarmfulWrites = 4096

// harmfulWrites counts the connections that each write has cost. Recipes check that a write without an answer was
// not applied, and send it again. If the write itself makes servers close the connection, this ends their loops.
type harmfulWrites struct {
	mu   sync.Mutex
	cuts map[uint32]writeCuts // by the checksum of the request
}

type writeCuts struct {
	n    int
	last int32 // see zkTransport.number
}

// admit refuses a write that has cost too many connections. A later call may try it again.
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

// onlyChecks reports whether a request is a heartbeat of [Conn.Confirm]. Its lease is its only limit.
func (r *request) onlyChecks() bool {
	multi, ok := r.body.(*wire.MultiRequest)
	return ok && !slices.ContainsFunc(multi.Ops, func(op wire.MultiOp) bool { return op.Op != wire.OpCheck })
}
