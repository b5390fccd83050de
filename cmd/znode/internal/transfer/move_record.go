package transfer

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/zooctl/zooctl/cmd/internal/data/location"
	"github.com/zooctl/zooctl/internal/sys/atomicfile"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/backup"
	"github.com/zooctl/zooctl/ops/wire"
)

// recordAge is how long a move can be finished by its record.
const recordAge = 30 * 24 * time.Hour

// moveRecord is what a move of several steps keeps until it is done. By it the next run tells an outdated copy of
// its own, which it may replace, from what other clients have written at the target.
type moveRecord struct {
	Czxid, Ctime int64    // of the root of the source, which is deleted last
	Copied       bool     // the copy has been complete, so the source may lack znodes that only the target has
	Sums         []uint64 // of each value and ACL that the move has meant to write, sorted

	file   string // "" if the user has no folder for it
	exists bool
	lost   bool // it could not be saved
}

// loadRecord returns the record of a move, which may not exist.
func loadRecord(from, to location.Side) *moveRecord {
	if from.StateDir == "" {
		return &moveRecord{}
	}
	name := sha256.Sum256([]byte(placeOf(from) + "\n" + placeOf(to)))
	file := filepath.Join(from.StateDir, "moves", fmt.Sprintf("%x", name[:16]))
	r := &moveRecord{file: file, exists: true}
	if text, err := os.ReadFile(file); err != nil || json.Unmarshal(text, r) != nil {
		return &moveRecord{file: file}
	}
	return r
}

// placeOf names a side whatever the working directory or the context.
func placeOf(s location.Side) string {
	if !s.Znode {
		name, _ := filepath.Abs(s.Path) // without a working directory, the move fails
		return "@" + name
	}
	g, err := s.Ensemble.Gate()
	if err != nil { // likewise
		return s.Arg
	}
	return g.Ensemble.Servers + s.Path
}

// restFile has all that a folder is to hold, while the folder is half rewritten.
func (r *moveRecord) restFile() string { return r.file + ".jsonl" }

// isOf reports whether the record is that of this subtree, and not of an earlier one at its path.
func (r *moveRecord) isOf(source *backup.Move) bool {
	root := source.RootStat()
	return r.exists && r.Czxid == root.Czxid && r.Ctime == root.Ctime
}

// add notes the znodes of a source. own are the identities that the ACLs of its copy have until that is complete.
func (r *moveRecord) add(ctx context.Context, source *backup.Move, own []wire.ACL) error {
	root := source.RootStat()
	r.Czxid, r.Ctime = root.Czxid, root.Ctime
	for n, err := range source.Nodes(ctx) {
		if err != nil {
			return err
		}
		below := strings.TrimPrefix(n.Path, source.Root())
		r.Sums = append(r.Sums, sumOf("data", below, n.Data))
		if !isOpen(n.ACL) {
			r.Sums = append(r.Sums, sumOfACL(below, n.ACL), sumOfACL(below, backup.Temporary(own, n.ACL)))
		}
	}
	slices.Sort(r.Sums)
	r.Sums = slices.Compact(r.Sums)
	return nil
}

// hasWritten reports whether the move has meant to write a znode like this in the copy at root.
func (r *moveRecord) hasWritten(root string, n backup.Node) bool {
	below := strings.TrimSuffix(strings.TrimPrefix(n.Path, strings.TrimSuffix(root, "/")), "/")
	has := func(sum uint64) bool {
		_, found := slices.BinarySearch(r.Sums, sum)
		return found
	}
	return has(sumOf("data", below, n.Data)) && (isOpen(n.ACL) || has(sumOfACL(below, n.ACL)))
}

func isOpen(acl []wire.ACL) bool { return acl == nil || backup.SameACL(acl, wire.WorldACL()) }

func sumOf(kind, below string, content []byte) uint64 {
	sum := sha256.Sum256(slices.Concat([]byte(kind+below+"\x00"), content))
	return binary.BigEndian.Uint64(sum[:])
}

func sumOfACL(below string, acl []wire.ACL) uint64 {
	var entries []string
	for _, e := range acl {
		entries = append(entries, ops.FormatACL(e))
	}
	slices.Sort(entries)
	return sumOf("acl", below, []byte(strings.Join(entries, "\n")))
}

// save writes the record. A move goes on without one, but not with an outdated one: that could make the next run
// delete moved znodes.
func (r *moveRecord) save() error {
	if r.lost = r.file == ""; r.lost {
		return nil
	}
	dir := filepath.Dir(r.file)
	text, err := json.Marshal(r)
	if err = errors.Join(err, os.MkdirAll(dir, 0o700)); err == nil {
		err = atomicfile.Write(r.file, text)
	}
	if r.lost = err != nil; r.lost {
		return r.remove()
	}
	r.exists = true
	others, _ := os.ReadDir(dir) // they are only tidied up
	for _, e := range others {
		if info, err := e.Info(); err == nil && time.Since(info.ModTime()) > recordAge {
			_ = os.Remove(filepath.Join(dir, e.Name()))
		}
	}
	return nil
}

// remove deletes the record from the disk.
func (r *moveRecord) remove() error {
	if !r.exists {
		return nil
	}
	if err := os.Remove(r.file); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	r.removeRest()
	r.exists = false
	return nil
}

func (r *moveRecord) removeRest() {
	if r.file != "" {
		_ = os.Remove(r.restFile()) // there is seldom one
	}
}
