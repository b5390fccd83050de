package consensus

import (
	"bytes"
	"cmp"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"

	"github.com/zooctl/zooctl/internal/server/consensus/wal"
	"github.com/zooctl/zooctl/internal/sys/atomicfile"
	"github.com/zooctl/zooctl/internal/sys/dirfiles"
)

// dataFormat is the content of the VERSION file and identifies the data directory layout. A directory in
// previousDataFormat, which cannot represent removed members that are still running, is upgraded when it is
// opened. All other formats are rejected.
const (
	dataFormat         = "zooctl data 5\n"
	previousDataFormat = "zooctl data 4\n"
)

// disk is a node's data directory. The appender goroutine owns it.
//
//	VERSION   the format version
//	wal/      the write-ahead log, unless it has its own directory
//	snap/     the last two snapshots
//	peers     the peers' data IDs; see knownPeers
//	returning exists if the node has lost its data before; see rejectsBootstrapVote
type disk struct {
	dir           string
	logDir        string // parent of wal/
	dataID        uint64 // random ID of this data directory; see knownPeers
	wal           *wal.Log
	hardState     *pb.HardState
	snapshotMarks []snapshotMark // the snapshots on disk, oldest first
	buf           []byte
}

// openDisk opens or creates the data directory, restores the machine from the newest snapshot, and returns the log
// that follows it.
func openDisk(cfg *Config) (*disk, *storage, error) {
	d := &disk{dir: cfg.Dir, logDir: cmp.Or(cfg.LogDir, cfg.Dir)}
	isNew := !wal.Exists(d.walDir())
	if isNew && !cfg.Join && !slices.ContainsFunc(cfg.Peers, func(p Peer) bool { return p.ID == cfg.ID }) {
		return nil, nil, fmt.Errorf("server %d is not in the configured peer list", cfg.ID)
	}

	if err := d.prepare(); err != nil {
		return nil, nil, err
	}
	snaps, err := dirfiles.Match(d.snapDir(), "*"+snapSuffix)
	if err != nil {
		return nil, nil, err
	}

	// A standalone server cannot recover a missing log. A member of an ensemble gets the data from its peers instead.
	if isNew && !cfg.Join && len(cfg.Peers) == 1 && d.hadLog() {
		return nil, nil, fmt.Errorf("%s has no log, but %s belongs to a server that had one, so the znodes would be lost; "+
			"if dataLogDir was added, changed or removed, revert that or move the old wal directory to %[1]s; to start empty, move %[2]s away", d.walDir(), d.dir)
	}
	if isNew && len(snaps) > 0 {
		return nil, nil, fmt.Errorf("%s has snapshots, but %s has no log", d.snapDir(), d.walDir())
	}

	if err := d.setInitialState(cfg); err != nil {
		return nil, nil, err
	}

	p := &replayedLog{}
	w, err := wal.Open(d.walDir(), wal.Options{NoSync: cfg.NoSync, Sync: cfg.sync, Head: d.segmentHead, Synced: cfg.Meter.Synced}, p.replayRecord)
	if err != nil {
		return nil, nil, fmt.Errorf("cannot open the log: %w", err)
	}
	d.wal = w

	if isNew {
		p.hardState = d.hardState
		p.marks = d.snapshotMarks
		p.dataID = d.dataID
		if err := wal.SyncDir(d.logDir); err != nil {
			return nil, nil, errors.Join(err, w.Close())
		}
	}

	p.marks = p.marks[max(len(p.marks)-2, 0):] // the log entries for older snapshots have been deleted
	m, err := d.restore(cfg, p.marks)
	if err != nil {
		return nil, nil, errors.Join(err, w.Close())
	}
	st, err := p.toStorage(m)
	if err != nil {
		return nil, nil, errors.Join(fmt.Errorf("log in %s: %w", d.walDir(), err), w.Close())
	}

	d.hardState = p.hardState
	d.snapshotMarks = p.marks
	d.dataID = p.dataID
	st.keepBytes = cfg.KeepBytes
	return d, st, nil
}

// hadLog reports whether a node has run in the data directory. Every node creates the peers file, and does so only
// after its log exists, so a first start that was interrupted earlier does not count.
func (d *disk) hadLog() bool {
	_, err := os.Stat(knownPeersFile(d.dir))
	return err == nil
}

// setInitialState sets the state of a new data directory. All initial members start with the same empty
// snapshot at index 1, which lists the members. A node that joins later starts with no snapshot.
func (d *disk) setInitialState(cfg *Config) error {
	var dataID [8]byte
	if _, err := rand.Read(dataID[:]); err != nil {
		return err
	}
	d.dataID = binary.LittleEndian.Uint64(dataID[:]) | 1 // 0 is reserved for an unknown data ID

	one, none := uint64(1), uint64(0)
	if cfg.Join {
		d.hardState = &pb.HardState{Term: &none, Commit: &none}
		d.snapshotMarks = []snapshotMark{{conf: &pb.ConfState{}, members: &membership{}}}
		return nil
	}

	m := &membership{version: 1, current: setAddedIndex(toMembers(cfg.Peers), nil, 1)}
	d.hardState = &pb.HardState{Term: &one, Commit: &one}
	d.snapshotMarks = []snapshotMark{{index: 1, term: 1, conf: m.confState(), members: m}}
	return nil
}

// segmentHead returns the first record of a new log segment. It repeats the data ID, hard state and snapshot
// marks, so that older segments can be deleted.
func (d *disk) segmentHead() []byte {
	b := appendHardState(appendUints([]byte{itemDataID}, d.dataID), d.hardState)
	for _, m := range d.snapshotMarks {
		m.replacesLog = false // replaying this copy must not discard the entries logged since the snapshot
		b = appendMark(b, m)
	}
	return b
}

// Discard deletes the data of a node that stopped with [ErrNotFirst] or [ErrLostData]. dir and logDir are the
// node's Config.Dir and Config.LogDir.
func Discard(dir, logDir string) error {
	d := &disk{dir: dir, logDir: cmp.Or(logDir, dir)}
	return errors.Join(os.RemoveAll(d.walDir()), os.RemoveAll(d.snapDir()), os.RemoveAll(knownPeersFile(dir)))
}

// prepare creates the directories and checks the format.
func (d *disk) prepare() error {
	for _, sub := range []string{d.dir, d.logDir, d.snapDir()} {
		if err := os.MkdirAll(sub, 0o700); err != nil {
			return err
		}
	}

	file := filepath.Join(d.dir, "VERSION")
	have, err := os.ReadFile(file)
	switch {
	case err == nil && string(have) == dataFormat:
		return nil
	case err == nil && string(have) == previousDataFormat:
	case err == nil:
		return fmt.Errorf("%s contains %q: this program supports only %q", file, bytes.TrimSpace(have), strings.TrimSpace(dataFormat))
	case !errors.Is(err, os.ErrNotExist):
		return err
	case wal.Exists(d.walDir()):
		return fmt.Errorf("%s is missing although a log exists: this is not a zooctl data directory; restore dataDir, or move %s away to start empty", file, d.walDir())
	}

	return atomicfile.ReplaceSingleWriter(file, func(f *os.File) error {
		_, err := f.WriteString(dataFormat)
		return err
	})
}

func (d *disk) walDir() string  { return filepath.Join(d.logDir, "wal") }
func (d *disk) snapDir() string { return filepath.Join(d.dir, "snap") }

// append persists the entries, hard state and received snapshots in the Raft messages ms, as well as the
// marks for the snapshots that this node has written. It appends them to the write-ahead log with a single
// fsync, and then updates the in-memory log st.
func (d *disk) append(ms []*pb.Message, localSnapshots []snapshotMark, st *storage) error {
	hard := d.hardState
	b := d.buf[:0]
	tag := uint64(0)
	var fresh []snapshotMark

	for _, m := range localSnapshots {
		if m.index > d.newestSnapshot() {
			fresh = append(fresh, m)
			b = appendMark(b, m)
		}
	}

	for _, m := range ms {
		if !raft.IsEmptySnap(m.Snapshot) {
			meta := m.Snapshot.GetMetadata()
			members, _, err := splitSnapshotData(m.Snapshot.GetData())
			if err != nil {
				return err
			}
			s := snapshotMark{index: meta.GetIndex(), term: meta.GetTerm(), conf: meta.GetConfState(), members: members, replacesLog: true}
			if _, err := d.saveSnapshot(s, writeBytes(m.Snapshot.GetData())); err != nil {
				return err
			}
			fresh = append(fresh, s)
			b = appendMark(b, s)
		}

		for _, e := range m.Entries {
			b, tag = appendEntry(b, e), max(tag, e.GetIndex())
		}
		if m.Term != nil && m.GetTerm() > 0 {
			hard = &pb.HardState{Term: m.Term, Vote: m.Vote, Commit: m.Commit}
		}
	}

	// A new commit index alone is not worth an fsync, because the node learns it again after a restart.
	if len(b) > 0 || hard.GetTerm() != d.hardState.GetTerm() || hard.GetVote() != d.hardState.GetVote() {
		b = appendHardState(b, hard)
		if err := d.wal.Append(b, tag); err != nil {
			return err
		}
	}
	d.hardState, d.buf = hard, b
	if cap(b) > maxBatch {
		d.buf = nil
	}

	if err := d.addToMemory(ms, st); err != nil {
		return err
	}
	return d.compact(fresh)
}

// newestSnapshot returns the index of the newest snapshot.
func (d *disk) newestSnapshot() uint64 { return d.snapshotMarks[len(d.snapshotMarks)-1].index }

// addToMemory adds persisted entries and snapshots to the in-memory log.
func (d *disk) addToMemory(ms []*pb.Message, st *storage) error {
	for _, m := range ms {
		if !raft.IsEmptySnap(m.Snapshot) {
			if err := st.ApplySnapshot(m.Snapshot); err != nil && !errors.Is(err, raft.ErrSnapOutOfDate) {
				return err
			}
		}
		if err := st.Append(m.Entries); err != nil {
			return err
		}
	}
	return st.SetHardState(d.hardState)
}

// compact records the new snapshots, then deletes all but the last two snapshots and the log segments that
// precede them.
func (d *disk) compact(fresh []snapshotMark) error {
	if len(fresh) == 0 {
		return nil
	}
	d.snapshotMarks = append(d.snapshotMarks, fresh...)
	d.snapshotMarks = d.snapshotMarks[max(len(d.snapshotMarks)-2, 0):]
	if err := d.wal.DropBefore(d.snapshotMarks[0].index + 1); err != nil {
		return err
	}
	return d.dropSnapshots()
}

func (d *disk) close() error { return d.wal.Close() }
