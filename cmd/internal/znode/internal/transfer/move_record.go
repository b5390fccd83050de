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
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/backup"
)

// maxRecordAge is how long the record of an unfinished move is kept.
const maxRecordAge = 30 * 24 * time.Hour

// moveRecord is the on-disk checkpoint of a multi-step move. A resumed move uses it to distinguish its own
// stale copies, which it may replace, from data that other clients wrote at the destination.
type moveRecord struct {
	Czxid, Ctime int64    // identify the source root, which is deleted last
	Copied       bool     // the copy was completed, so some znodes may now exist only at the destination
	Sums         []uint64 // sorted hashes of every value and ACL that the move intended to write

	file       string // "" if there is no state directory
	exists     bool
	saveFailed bool // the record could not be saved
}

// loadMoveRecord loads the record of a move, or returns an empty record if there is none.
func loadMoveRecord(from, to location.Location) *moveRecord {
	if from.StateDir == "" {
		return &moveRecord{}
	}
	name := sha256.Sum256([]byte(locationKey(from) + "\n" + locationKey(to)))
	file := filepath.Join(from.StateDir, "moves", fmt.Sprintf("%x", name[:16]))
	r := &moveRecord{file: file, exists: true}
	if text, err := os.ReadFile(file); err != nil || json.Unmarshal(text, r) != nil {
		return &moveRecord{file: file}
	}
	return r
}

// locationKey identifies a location independently of the working directory and context name.
func locationKey(s location.Location) string {
	if !s.Znode {
		name, _ := filepath.Abs(s.Path) // Abs fails only without a working directory, and then so does the move
		return "@" + name
	}
	g, err := s.Ensemble.Gate()
	if err != nil { // the move will fail with the same error
		return s.Arg
	}
	return g.Ensemble.Servers + s.Path
}

// recoveryFile returns the name of the file that holds an export directory's contents while the directory is
// rewritten.
func (r *moveRecord) recoveryFile() string { return r.file + ".jsonl" }

// belongsTo reports whether the record is for this subtree rather than an earlier subtree at the same path.
func (r *moveRecord) belongsTo(source *backup.Move) bool {
	root := source.RootStat()
	return r.exists && r.Czxid == root.Czxid && r.Ctime == root.Ctime
}

// addHashes records the hashes of the source's values and ACLs. own holds the destination session's
// identities, which an import adds to restricted ACLs until it has finished; see [backup.Temporary].
func (r *moveRecord) addHashes(ctx context.Context, source *backup.Move, own []wire.ACL) error {
	root := source.RootStat()
	r.Czxid, r.Ctime = root.Czxid, root.Ctime

	for n, err := range source.Nodes(ctx) {
		if err != nil {
			return err
		}
		below := strings.TrimPrefix(n.Path, source.Root())
		r.Sums = append(r.Sums, hashContent("data", below, n.Data))
		if !isPlainOpen(n.ACL) {
			r.Sums = append(r.Sums, hashACL(below, n.ACL), hashACL(below, backup.Temporary(own, n.ACL)))
		}
	}

	slices.Sort(r.Sums)
	r.Sums = slices.Compact(r.Sums)
	return nil
}

// isOwnCopy reports whether n, a znode in the copy at root, has a value and ACL that the move intended to
// write.
func (r *moveRecord) isOwnCopy(root string, n backup.Node) bool {
	below := strings.TrimSuffix(strings.TrimPrefix(n.Path, strings.TrimSuffix(root, "/")), "/")
	has := func(sum uint64) bool {
		_, found := slices.BinarySearch(r.Sums, sum)
		return found
	}
	return has(hashContent("data", below, n.Data)) && (isPlainOpen(n.ACL) || has(hashACL(below, n.ACL)))
}

func isPlainOpen(acl []wire.ACL) bool { return acl == nil || backup.SameACL(acl, wire.WorldACL()) }

func hashContent(kind, below string, content []byte) uint64 {
	sum := sha256.Sum256(slices.Concat([]byte(kind+below+"\x00"), content))
	return binary.BigEndian.Uint64(sum[:])
}

func hashACL(below string, acl []wire.ACL) uint64 {
	var entries []string
	for _, e := range acl {
		entries = append(entries, ops.FormatACL(e))
	}
	slices.Sort(entries)
	return hashContent("acl", below, []byte(strings.Join(entries, "\n")))
}

// save writes the record and deletes expired records. If writing fails, it removes the old record: a move can
// continue without a record, but a stale one could make the next run delete moved znodes.
func (r *moveRecord) save() error {
	r.saveFailed = r.file == ""
	if r.saveFailed {
		return nil
	}

	dir := filepath.Dir(r.file)
	text, err := json.Marshal(r)
	if err = errors.Join(err, os.MkdirAll(dir, 0o700)); err == nil {
		err = atomicfile.Write(r.file, text)
	}
	r.saveFailed = err != nil
	if r.saveFailed {
		return r.remove()
	}
	r.exists = true

	others, _ := os.ReadDir(dir) // cleanup is best effort
	for _, e := range others {
		if info, err := e.Info(); err == nil && time.Since(info.ModTime()) > maxRecordAge {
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
	r.removeRecoveryFile()
	r.exists = false
	return nil
}

func (r *moveRecord) removeRecoveryFile() {
	if r.file != "" {
		_ = os.Remove(r.recoveryFile()) // the file usually does not exist
	}
}
