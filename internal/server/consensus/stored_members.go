package consensus

import (
	"math"
	"slices"

	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"
)

// StoredMembers is the membership recorded in a data directory.
type StoredMembers struct {
	Peers   []Peer // as of the last log entry; empty on a node that is waiting to be added
	Changed bool   // the membership has changed since bootstrap
}

// storedMembers returns the latest membership on disk. It searches the log, because s.members reflects only
// the snapshot.
func (s *storage) storedMembers() StoredMembers {
	first, _ := s.FirstIndex() // a log in memory never fails
	last, _ := s.LastIndex()
	var entries []*pb.Entry
	if first <= last {
		entries, _ = s.Entries(first, last+1, math.MaxUint64)
	}

	for _, e := range slices.Backward(entries) {
		change := new(pb.ConfChangeV2)
		if e.GetType() != pb.EntryConfChangeV2 || proto.Unmarshal(e.Data, change) != nil {
			continue
		}
		r := decoder{b: change.Context}
		if ms := r.members(); !r.truncated {
			return StoredMembers{toPeers(ms), true}
		}
	}

	return StoredMembers{toPeers(s.members.current), s.members.version > 1}
}
