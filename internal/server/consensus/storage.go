package consensus

import (
	"fmt"
	"math"
	"sync"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
)

// minRetainedEntries is the minimum number of applied entries that are kept for slow followers, and maxRetainedEntries the
// maximum.
const (
	minRetainedEntries = 64
	maxRetainedEntries = 20_000
)

// storage is the in-memory tail of the log. A follower that needs older entries is sent a snapshot.
type storage struct {
	*raft.MemoryStorage
	startSnapshot   *pb.SnapshotMetadata // the snapshot from which the node started
	conf            *pb.ConfState        // as of the last applied entry; owned by the loop
	members         *membership          // the membership in startSnapshot
	requestSnapshot func()               // starts preparing a snapshot, which is later passed to setFollowerSnapshot
	keepBytes       int64

	bytesSinceTrim   int64  // bytes applied since the last trim; owned by the loop
	lastApplied      uint64 // index of the last applied entry at the last tick; owned by the loop
	ticksIdle        int    // ticks without a new applied entry; owned by the loop
	mu               sync.Mutex
	followerSnapshot *pb.Snapshot
}

// Snapshot returns a recent snapshot for a follower. If none is loaded, it requests one and tells Raft to
// retry later.
func (s *storage) Snapshot() (*pb.Snapshot, error) {
	first, err := s.FirstIndex()
	if err != nil {
		return nil, err
	}

	s.mu.Lock()
	snap := s.followerSnapshot
	s.mu.Unlock()
	if snap != nil && snap.GetMetadata().GetIndex()+1 >= first {
		return snap, nil
	}

	s.requestSnapshot()
	return nil, raft.ErrSnapshotTemporarilyUnavailable
}

// setFollowerSnapshot stores the snapshot that Raft sends to lagging followers. A nil snapshot frees the previous one.
func (s *storage) setFollowerSnapshot(snap *pb.Snapshot) {
	s.mu.Lock()
	s.followerSnapshot = snap
	s.mu.Unlock()
}

// trim records that size more bytes have been applied, and drops old entries from memory if they exceed the
// size or count limit.
func (s *storage) trim(applied uint64, size int64) {
	s.bytesSinceTrim += size
	first, err := s.FirstIndex()
	if err != nil || applied < first+minRetainedEntries || (s.bytesSinceTrim < s.keepBytes && applied-first < maxRetainedEntries) {
		return
	}
	s.bytesSinceTrim = 0
	s.mu.Lock()
	s.followerSnapshot = nil // the cached snapshot may predate the remaining entries
	s.mu.Unlock()
	_ = s.Compact(applied - minRetainedEntries) // never fails: the index is in range
}

// After idleTrimTicks without new entries, followers should have caught up, so the in-memory log is trimmed to
// idleKeepBytes.
const (
	idleTrimTicks = 25
	idleKeepBytes = 1 << 20
)

// trimWhenIdle drops most of the in-memory log once the node is idle. The Raft loop calls it on every tick.
func (s *storage) trimWhenIdle(applied uint64) {
	if s.lastApplied != applied {
		s.lastApplied, s.ticksIdle = applied, 0
		return
	}

	s.ticksIdle++
	if s.ticksIdle != idleTrimTicks || s.bytesSinceTrim < 2*idleKeepBytes {
		return
	}

	first, err := s.FirstIndex()
	if err != nil || applied < first+minRetainedEntries {
		return
	}
	entries, err := s.Entries(first, applied+1, math.MaxUint64)
	if err != nil {
		return
	}

	size, keep := 0, len(entries)-1
	for ; keep > 0 && size < idleKeepBytes; keep-- {
		size += len(entries[keep].Data)
	}
	if keep > 0 && s.Compact(entries[keep].GetIndex()) == nil {
		s.bytesSinceTrim = int64(size)
	}
}

// raftLogger passes warnings and errors of the Raft library to the node's log.
type raftLogger struct{ logf func(string, ...any) }

func (l raftLogger) Debug(...any)                {}
func (l raftLogger) Debugf(string, ...any)       {}
func (l raftLogger) Info(...any)                 {}
func (l raftLogger) Infof(string, ...any)        {}
func (l raftLogger) Warning(v ...any)            { l.logf("raft: %s", fmt.Sprint(v...)) }
func (l raftLogger) Warningf(f string, v ...any) { l.logf("raft: "+f, v...) }
func (l raftLogger) Error(v ...any)              { l.logf("raft: %s", fmt.Sprint(v...)) }
func (l raftLogger) Errorf(f string, v ...any)   { l.logf("raft: "+f, v...) }

// The library calls Fatal and Panic when its state is inconsistent, so the process must not continue.
func (l raftLogger) Fatal(v ...any)            { panic(fmt.Sprint(v...)) }
func (l raftLogger) Fatalf(f string, v ...any) { panic(fmt.Sprintf(f, v...)) }
func (l raftLogger) Panic(v ...any)            { panic(fmt.Sprint(v...)) }
func (l raftLogger) Panicf(f string, v ...any) { panic(fmt.Sprintf(f, v...)) }
