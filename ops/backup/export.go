package backup

import (
	"context"
	"encoding/binary"
	"errors"
	"hash"
	"hash/fnv"
	"io"
	"iter"
	"strings"

	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire"
)

// ExportOptions selects what Export writes.
type ExportOptions struct {
	Format     Format
	Ephemerals bool     // include ephemeral znodes
	NoACL      bool     // omit ACLs; on import, existing znodes keep theirs and new znodes get the default ACL
	NoCounters bool     // omit [Counters]
	Stable     bool     // read the subtree twice to detect concurrent changes
	Omit       []string // see [Subtree.Omit]

	// Spool is an optional empty file that lets a Stable export succeed while clients write. The export stores
	// the uncompressed subtree in the file, and follows the changes with a recursive watch. That needs ZooKeeper
	// 3.6 or later. The watch lasts as long as the connection, so the export should have its own session.
	// If the export cannot use the file and the file has a Truncate method, the export empties it.
	Spool io.ReadWriteSeeker

	Progress Progress
}

// Summary describes a file that was written.
type Summary struct {
	Znodes int  `json:"znodes"`
	Stable bool `json:"stable"`           // the file is a consistent point-in-time snapshot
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

// Export writes the subtree at root to w. If some znodes cannot be read, the error is an [ops.Failures] and
// the file contains the rest.
func Export(ctx context.Context, c *ops.Conn, root string, w io.Writer, o ExportOptions) (Summary, error) {
	e := &exporter{conn: c, root: root, firstScan: newFingerprint(), progress: o.Progress}
	tree := &Subtree{Conn: c, Path: root, Ephemerals: o.Ephemerals, NoACL: o.NoACL, Omit: o.Omit}
	e.chroot = chrootOf(tree)

	if o.Stable && o.Spool != nil {
		// Without a snapshot, the two scans below decide the result and report any error.
		if s, err := takeSnapshot(ctx, tree, o.Spool, o.Progress); err == nil {
			tree.snapshot = s
		} else {
			freeSpool(o.Spool)
		}
	}

	needsSecondScan := o.Stable && tree.snapshot == nil
	if needsSecondScan {
		tree.onVisit = e.firstScan.add
	}

	err := e.writeFile(ctx, Without(tree, Ignore{Counters: o.NoCounters}), w, o.Format, func() error {
		e.denied = tree.Denied
		if !needsSecondScan {
			e.Stable = tree.snapshot != nil
			return nil
		}
		return e.checkStable(ctx, o.Omit)
	})
	if err != nil {
		return e.Summary, err
	}
	return e.Summary, e.denied.OrNil()
}

// Write writes a tree to w.
func Write(ctx context.Context, t Tree, w io.Writer, f Format, p Progress) (Summary, error) {
	e := exporter{chroot: chrootOf(t), progress: p}
	err := e.writeFile(ctx, t, w, f, func() error { return nil })
	return e.Summary, err
}

// writeFile writes a complete export. It calls check just before writing the end record.
func (e *exporter) writeFile(ctx context.Context, t Tree, w io.Writer, f Format, check func() error) error {
	out, err := newWriter(w, f)
	if err != nil {
		return err
	}

	err = out.writeRecord(headerRecord(t, e.chroot))
	if err == nil {
		err = e.writeNodes(out, withProgress(t.Nodes(ctx), e.progress, "exported"))
	}
	if err == nil {
		err = check()
	}
	if err == nil {
		err = out.writeRecord(record{End: &e.Znodes, Stable: &e.Summary.Stable})
	}
	return errors.Join(err, out.finish())
}

// exporter holds the state of one call to [Export] or [Write].
type exporter struct {
	Summary

	conn      *ops.Conn
	root      string
	chroot    string // chroot to record in the header
	firstScan fingerprint
	denied    ops.Failures
	progress  Progress
}

func (e *exporter) writeNodes(out *writer, nodes iter.Seq2[Node, error]) error {
	for n, err := range nodes {
		if err == nil {
			err = out.writeNode(n)
		}
		if err != nil {
			return err
		}
		e.add(n)
	}
	return nil
}

// checkStable scans the subtree a second time and sets Summary.Stable. If no znode has changed, the export is
// a consistent snapshot of the moment between the two scans.
func (e *exporter) checkStable(ctx context.Context, patterns []string) error {
	omit, err := parseSubtrees(patterns)
	if err != nil {
		return err
	}

	second := newFingerprint()
	for v, err := range withProgress(e.conn.Scan(ctx, e.root, ops.ScanOptions{Stat: true}), e.progress, "verified") {
		if errors.Is(err, ops.ErrNoNode) {
			return nil // the root was deleted
		}
		if err != nil {
			return err
		}
		reserved := e.conn.IsReserved(v.Path) && !e.conn.IsReserved(e.root)
		if !reserved && !omit.covers(v.Path) {
			second.add(v)
		}
	}

	e.Summary.Stable = string(second.Sum(nil)) == string(e.firstScan.Sum(nil)) && len(e.denied) == 0
	return nil
}

// fingerprint hashes the paths of znodes and the Stat fields that reveal any modification.
type fingerprint struct{ hash.Hash }

func newFingerprint() fingerprint { return fingerprint{fnv.New128a()} }

func (f fingerprint) add(v ops.Visit) {
	b := append([]byte(v.Path), 0)
	s := v.Stat
	for _, n := range []int64{s.Czxid, s.Mzxid, s.Pzxid, int64(s.Cversion), int64(s.Aversion)} {
		b = binary.BigEndian.AppendUint64(b, uint64(n))
	}
	_, _ = f.Write(b) // writes to a hash never fail
}

// IsHidden reports whether an entry lacks its password hash: servers replace it by "x" for clients
// without ADMIN permission.
func IsHidden(e wire.ACL) bool { return e.Scheme == "digest" && strings.HasSuffix(e.ID, ":x") }
