package consensus

import (
	"bufio"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"path/filepath"
	"sync"
)

// knownPeers persists the data ID that each peer had at first contact. A data ID is a random number assigned
// when a data directory is created. A member that returns with a different data ID has lost its log,
// including its votes and acknowledged entries, so Raft safety forbids it from acting as the same member.
//
// A server that lost its data before any contact is indistinguishable from a new server.
//
// The file has one line per peer: server ID, index of the entry that added it, data ID, and checksum. The
// line is synced before any message from the peer is processed. A line truncated by a crash is ignored.
type knownPeers struct {
	file   string
	noSync bool

	mu   sync.Mutex
	byID map[uint64]peerData
}

type peerData struct{ addedIndex, dataID uint64 }

func knownPeersFile(dir string) string { return filepath.Join(dir, "peers") }

func openKnownPeers(dir string, noSync bool) (*knownPeers, error) {
	a := &knownPeers{file: knownPeersFile(dir), noSync: noSync}
	f, err := os.OpenFile(a.file, os.O_RDONLY|os.O_CREATE, 0o600)
	if err != nil {
		return nil, err
	}
	a.byID, err = readKnownPeers(f)
	return a, errors.Join(err, f.Close())
}

func readKnownPeers(r io.Reader) (map[uint64]peerData, error) {
	byID := make(map[uint64]peerData)
	lines := bufio.NewScanner(r)
	for lines.Scan() {
		var id uint64
		var peer peerData
		var sum uint32
		if n, err := fmt.Sscanf(lines.Text(), "%d %d %x %x", &id, &peer.addedIndex, &peer.dataID, &sum); n != 4 || err != nil || formatPeerLine(id, peer) != lines.Text() {
			continue
		}
		if peer.addedIndex >= byID[id].addedIndex {
			byID[id] = peer
		}
	}
	return byID, lines.Err()
}

func formatPeerLine(id uint64, peer peerData) string {
	s := fmt.Sprintf("%d %d %x", id, peer.addedIndex, peer.dataID)
	return fmt.Sprintf("%s %08x", s, crc32.Checksum([]byte(s), castagnoli()))
}

// dataIDOf returns the data ID recorded for a member, or 0 if there is none.
func (p *knownPeers) dataIDOf(m *member) uint64 {
	if m == nil {
		return 0
	}
	p.mu.Lock()
	defer p.mu.Unlock()

	// The record can be newer than m while the log is being replayed.
	if peer := p.byID[m.ID]; peer.addedIndex >= m.addedIndex {
		return peer.dataID
	}
	return 0
}

// record persists a member's data ID. It fails if the member previously had a different data ID.
func (p *knownPeers) record(m *member, dataID uint64) error {
	if m == nil {
		return nil // not a member yet
	}

	peer := peerData{m.addedIndex, dataID}
	if known, err := p.lookUp(m.ID, peer, false); known || err != nil {
		return err
	}

	f, err := os.OpenFile(p.file, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	_, err = f.WriteString("\n" + formatPeerLine(m.ID, peer) + "\n") // the first newline ends a truncated line
	if err == nil && !p.noSync {
		err = f.Sync()
	}
	if err = errors.Join(err, f.Close()); err != nil {
		return err
	}

	_, err = p.lookUp(m.ID, peer, true) // another connection to the same peer may have raced with this call
	return err
}

// lookUp reports whether a member is recorded with the given data ID, and fails if it is recorded with a
// different one. If insert is set, an unknown member is added to the in-memory table.
func (p *knownPeers) lookUp(id uint64, peer peerData, insert bool) (known bool, err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	switch old := p.byID[id]; {
	case old.addedIndex < peer.addedIndex || old.dataID == 0:
	case old.dataID == peer.dataID:
		return true, nil
	default:
		return false, &lostDataError{id, ErrLostData}
	}

	if insert {
		p.byID[id] = peer
	}
	return false, nil
}
