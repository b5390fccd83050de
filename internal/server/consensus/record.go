package consensus

import (
	"encoding/binary"
	"errors"
	"fmt"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"
)

// A write-ahead log record is a sequence of items, each prefixed with one of these type bytes. Integers are
// little-endian.
const (
	itemHardState = 1 // term, vote, commit
	itemEntry     = 2 // index, term, type (1 byte), length of the data (4 bytes), data

	// itemSnapshotMark is followed by the index, the term, whether earlier entries are invalidated (1 byte), the length
	// of the ConfState (4 bytes), the ConfState and the members.
	itemSnapshotMark = 3

	itemDataID = 4 // the data directory's random ID
)

// snapshotMark is the log item that records the existence of a snapshot file.
type snapshotMark struct {
	index, term uint64
	conf        *pb.ConfState
	members     *membership
	replacesLog bool // the snapshot came from the leader and invalidates the preceding log
}

func (m snapshotMark) meta() *pb.SnapshotMetadata {
	return &pb.SnapshotMetadata{Index: &m.index, Term: &m.term, ConfState: m.conf}
}

func appendHardState(b []byte, h *pb.HardState) []byte {
	return appendUints(append(b, itemHardState), h.GetTerm(), h.GetVote(), h.GetCommit())
}

func appendEntry(b []byte, e *pb.Entry) []byte {
	b = appendUints(append(b, itemEntry), e.GetIndex(), e.GetTerm())
	b = append(b, byte(e.GetType()))
	b = binary.LittleEndian.AppendUint32(b, uint32(len(e.Data)))
	return append(b, e.Data...)
}

func appendMark(b []byte, m snapshotMark) []byte {
	b = appendUints(append(b, itemSnapshotMark), m.index, m.term)
	replaces := byte(0)
	if m.replacesLog {
		replaces = 1
	}
	conf, err := proto.Marshal(m.conf)
	if err != nil {
		panic(err) // a ConfState can always be marshaled
	}
	b = binary.LittleEndian.AppendUint32(append(b, replaces), uint32(len(conf)))
	return m.members.append(append(b, conf...))
}

func appendUints(b []byte, all ...uint64) []byte {
	for _, v := range all {
		b = binary.LittleEndian.AppendUint64(b, v)
	}
	return b
}

// replayedLog is the state reconstructed by replaying the write-ahead log.
type replayedLog struct {
	dataID    uint64 // the data directory's random ID
	hardState *pb.HardState
	marks     []snapshotMark
	entries   []*pb.Entry // the entries after the second newest snapshot
}

// replayRecord replays one record. It does not retain data.
func (l *replayedLog) replayRecord(data []byte) error {
	r := decoder{b: data}
	for len(r.b) > 0 && !r.truncated {
		switch kind := r.byte(); kind {
		case itemHardState:
			term := r.uint()
			vote := r.uint()
			commit := r.uint()
			l.hardState = &pb.HardState{Term: &term, Vote: &vote, Commit: &commit}
		case itemEntry:
			index := r.uint()
			term := r.uint()
			typ := pb.EntryType(r.byte())
			e := &pb.Entry{Index: &index, Term: &term, Type: &typ, Data: r.bytes()}
			if r.truncated {
				break
			}
			if err := l.addEntry(e); err != nil {
				return err
			}
		case itemSnapshotMark:
			m := snapshotMark{index: r.uint(), term: r.uint(), replacesLog: r.byte() == 1, conf: new(pb.ConfState)}
			err := proto.Unmarshal(r.bytes(), m.conf)
			m.members = r.membership()
			if err != nil || r.truncated {
				return errors.Join(errors.New("cannot decode a snapshot marker in the log"), err)
			}
			l.addMark(m)
		case itemDataID:
			l.dataID = r.uint()
		default:
			return fmt.Errorf("a log item has the unknown kind %d", kind)
		}
	}

	if r.truncated {
		return errors.New("a log item is truncated")
	}
	return nil
}

// addEntry appends an entry. If its index is already present, a new leader has overwritten the log from that
// index on, so the old entry and all later entries are discarded.
func (l *replayedLog) addEntry(e *pb.Entry) error {
	n := len(l.entries)
	if n > 0 {
		first, last := l.entries[0].GetIndex(), l.entries[n-1].GetIndex()
		switch {
		case e.GetIndex() > last+1:
			return fmt.Errorf("entry %d follows entry %d", e.GetIndex(), last)
		case e.GetIndex() < first:
			n = 0
		default:
			n = int(e.GetIndex() - first)
		}
	}

	l.entries = append(l.entries[:n], e)
	return nil
}

// addMark records a snapshot. Entries after the previous snapshot are kept, in case the new snapshot is
// damaged.
func (l *replayedLog) addMark(m snapshotMark) {
	for _, old := range l.marks {
		if old.index == m.index {
			return // each segment starts with a copy of the marks
		}
	}

	l.marks = append(l.marks, m)
	if m.replacesLog {
		l.entries = nil
	}
	if n := len(l.marks); n > 1 {
		l.dropEntriesThrough(l.marks[n-2].index)
	}
}

// dropEntriesThrough drops the entries up to an index.
func (l *replayedLog) dropEntriesThrough(index uint64) {
	k := 0
	for k < len(l.entries) && l.entries[k].GetIndex() <= index {
		k++
	}
	l.entries = l.entries[k:]
}

// toStorage validates the replayed entries that follow snapshot m and returns them as Raft's in-memory log.
func (l *replayedLog) toStorage(m snapshotMark) (*storage, error) {
	l.dropEntriesThrough(m.index)
	last := m.index
	if n := len(l.entries); n > 0 {
		if first := l.entries[0].GetIndex(); first != m.index+1 {
			return nil, fmt.Errorf("the log continues with entry %d after the snapshot at %d", first, m.index)
		}
		last = l.entries[n-1].GetIndex()
	}

	if l.hardState == nil {
		return nil, errors.New("the log has no term")
	}
	if commit := l.hardState.GetCommit(); commit > last {
		return nil, fmt.Errorf("the log ends at entry %d, but entry %d was committed", last, commit)
	}
	if l.hardState.GetCommit() < m.index {
		l.hardState.Commit = &m.index // a snapshot holds committed entries only
	}

	st := &storage{MemoryStorage: raft.NewMemoryStorage(), startSnapshot: m.meta(), conf: m.conf, members: m.members}
	var err error
	if m.index > 0 {
		err = st.ApplySnapshot(&pb.Snapshot{Metadata: m.meta()})
	}
	if err == nil {
		err = st.SetHardState(l.hardState)
	}
	if err == nil {
		err = st.Append(l.entries)
	}
	return st, err
}

// decoder decodes integers and byte strings from b. If it runs out of input, it sets truncated and returns
// zero values.
type decoder struct {
	b         []byte
	truncated bool
}

func (d *decoder) readBytes(n int) []byte {
	if n > len(d.b) {
		d.truncated, d.b = true, nil
		return nil
	}
	b := d.b[:n]
	d.b = d.b[n:]
	return b
}

func (d *decoder) byte() byte {
	if b := d.readBytes(1); b != nil {
		return b[0]
	}
	return 0
}

func (d *decoder) uint() uint64 {
	if b := d.readBytes(8); b != nil {
		return binary.LittleEndian.Uint64(b)
	}
	return 0
}

// bytes returns a copy of the next length-prefixed byte string.
func (d *decoder) bytes() []byte {
	b := d.readBytes(4)
	if b == nil {
		return nil
	}
	b = d.readBytes(int(binary.LittleEndian.Uint32(b)))
	if len(b) == 0 {
		return nil
	}
	return append([]byte(nil), b...)
}
