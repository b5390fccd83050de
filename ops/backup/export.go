package backup

import (
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"hash"
	"hash/fnv"
	"io"
	"time"

	"github.com/zooctl/zooctl/internal/zk/digest"
	"github.com/zooctl/zooctl/internal/zk/unstable"
	"github.com/zooctl/zooctl/ops"
)

// ErrUnstable reports that an export found no consistent state, because clients kept changing the subtree.
var ErrUnstable = unstable.Err

// ExportOptions selects what Export writes.
type ExportOptions struct {
	Format     Format
	Ephemerals bool     // include ephemeral znodes
	NoACL      bool     // omit ACLs; on import, existing znodes keep theirs and new znodes get the default ACL
	NoCounters bool     // omit [Counters]
	Omit       []string // see [Subtree.Omit]

	// SinglePass streams the znodes as they are read, without a second session or a temporary file. Concurrent
	// writes can then leave a mix of states, which Export does not notice.
	SinglePass bool

	// Spool is an optional empty file to use instead of a temporary file. If the export cannot use the file and the
	// file has a Truncate method, the export empties it.
	Spool io.ReadWriteSeeker

	Progress Progress

	searchTime time.Duration // replaces maxSearchTime in tests
}

// Summary describes a file that was written.
type Summary struct {
	Znodes int  `json:"znodes"`
	Stable bool `json:"stable"`           // the file is a consistent point-in-time snapshot
	Mixed  bool `json:"mixed,omitempty"`  // the export looked for a consistent state, but found none
	Hidden int  `json:"hidden"`           // ACL entries without their password hash, see [IsHidden]
	Denied int  `json:"denied,omitempty"` // znodes that could not be read
}

func (s *Summary) add(n Node) {
	if n.Omitted {
		return
	}
	if n.Denied {
		s.Denied++
	}
	s.Znodes++
	for _, entry := range n.ACL {
		if IsHidden(entry) {
			s.Hidden++
		}
	}
}

// Export writes the subtree at root to w, as it was at one moment. To follow concurrent writes, it opens a second
// session with a recursive watch, and stores the uncompressed subtree in a temporary file. It writes to w only
// afterwards.
//
// Two errors leave a complete file, and can occur together. If no consistent state is found, the error matches
// [ErrUnstable], and the file is marked as mixed. If some znodes cannot be read, the error contains an
// [ops.Failures], and the file has the rest.
func Export(ctx context.Context, c *ops.Conn, root string, w io.Writer, o ExportOptions) (Summary, error) {
	if err := ops.CheckPath(root); err != nil {
		return Summary{}, &ops.Error{Op: "export", Path: root, Err: err}
	}

	tree := &Subtree{Conn: c, Path: root, Ephemerals: o.Ephemerals, NoACL: o.NoACL, Omit: o.Omit}
	e := &exporter{progress: o.Progress}

	file := &spool{file: o.Spool}
	defer file.close()

	var cause *unstable.Error
	if !o.SinglePass {
		taker := snapshotTaker{tree: tree, spool: file, progress: o.Progress, searchTime: cmp.Or(o.searchTime, maxSearchTime)}
		var err error
		if tree.snapshot, err = taker.take(ctx); err != nil && !errors.As(err, &cause) {
			return Summary{}, err
		}
	}

	// Without a snapshot, the export is still consistent if a second scan agrees with it.
	firstScan := newFingerprint(o.NoACL)
	if cause != nil {
		file.empty()
		tree.onVisit = firstScan.add
	}

	err := e.writeFile(ctx, Without(tree, Ignore{Counters: o.NoCounters}), w, o.Format, func() (err error) {
		if cause != nil {
			e.Mixed, err = hasChanged(ctx, tree, firstScan, o.Progress)
		}
		e.Stable = err == nil && !o.SinglePass && !e.Mixed && len(tree.Denied) == 0
		return err
	})
	if err != nil {
		return e.Summary, err
	}

	if !e.Mixed {
		return e.Summary, tree.Denied.OrNil()
	}
	cause.Root = root
	return e.Summary, errors.Join(&ops.Error{Op: "export", Path: root, Err: cause}, tree.Denied.OrNil())
}

// Write writes a tree to w. The copy of a [File] is marked as stable or mixed if the file is.
func Write(ctx context.Context, t Tree, w io.Writer, f Format, p Progress) (Summary, error) {
	e := exporter{progress: p}
	err := e.writeFile(ctx, t, w, f, func() error {
		from := originOf(t)
		e.Stable, e.Mixed = from.stable, from.mixed
		return nil
	})
	return e.Summary, err
}

// writeFile writes a complete export. It calls check just before writing the end record.
func (e *exporter) writeFile(ctx context.Context, t Tree, w io.Writer, f Format, check func() error) error {
	out, err := newWriter(w, f)
	if err != nil {
		return err
	}

	err = e.writeNodes(ctx, out, t)
	if err == nil {
		err = check()
	}
	if err == nil {
		err = out.writeRecord(record{End: &e.Znodes, Stable: &e.Stable, Mixed: e.Mixed})
	}
	return errors.Join(err, out.finish())
}

// exporter holds the state of one call to [Export] or [Write].
type exporter struct {
	Summary

	progress Progress
}

// writeNodes writes the header and the znodes. The header has the mark of the root, which is the first znode.
func (e *exporter) writeNodes(ctx context.Context, out *writer, t Tree) error {
	from := originOf(t)
	header := &record{Format: formatName + "1", Root: t.Root(), Chroot: from.chroot, NoACL: from.omitsACLs}
	marked := make(markedSubtrees)

	for n, err := range withProgress(t.Nodes(ctx), e.progress, "exported") {
		if err != nil {
			return err
		}

		r := marked.recordFor(n, from)
		if header != nil {
			header.ExplicitACLs, r.ExplicitACLs = r.ExplicitACLs, false
			if err := out.writeRecord(*header); err != nil {
				return err
			}
			header = nil
		}

		if err := out.writeRecord(r); err != nil {
			return err
		}
		e.add(n)
	}

	if header != nil {
		return out.writeRecord(*header)
	}
	return nil
}

// hasChanged scans the subtree a second time. If no znode has changed, the first scan is the state of the moment
// between the two.
func hasChanged(ctx context.Context, tree *Subtree, first fingerprint, p Progress) (bool, error) {
	omit, err := parseSubtrees(tree.Omit)
	if err != nil {
		return false, err
	}

	second := newFingerprint(tree.NoACL)
	for v, err := range withProgress(tree.Conn.Scan(ctx, tree.Path, ops.ScanOptions{Stat: true}), p, "verified") {
		if errors.Is(err, ops.ErrNoNode) {
			return true, nil // the root was deleted
		}
		if err != nil {
			return false, err
		}

		reserved := tree.Conn.IsReserved(v.Path) && !tree.Conn.IsReserved(tree.Path)
		if !reserved && !omit.covers(v.Path) {
			second.add(v)
		}
	}
	return !bytes.Equal(first.Sum(nil), second.Sum(nil)), nil
}

// fingerprint hashes the paths of znodes and the Stat fields that reveal any modification. It leaves out Cversion,
// which ClickHouse Keeper also raises for a write to an omitted child.
type fingerprint struct {
	hash.Hash

	ignoresACLs bool
}

func newFingerprint(ignoreACLs bool) fingerprint { return fingerprint{fnv.New128a(), ignoreACLs} }

func (f fingerprint) add(v ops.Visit) {
	s := v.Stat
	if f.ignoresACLs {
		s.Aversion = 0
	}

	b := append([]byte(v.Path), 0)
	for _, n := range []int64{s.Czxid, s.Mzxid, s.Pzxid, int64(s.Aversion)} {
		b = binary.BigEndian.AppendUint64(b, uint64(n))
	}
	_, _ = f.Write(b) // writes to a hash never fail
}

// IsHidden reports whether an entry lacks its password hash: servers replace it by "x" for clients
// without ADMIN permission.
func IsHidden(e ops.ACL) bool { return e.Scheme == "digest" && digest.IsHidden(e.ID) }
