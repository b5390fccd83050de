package backup

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"io"
	"iter"
	"math"

	"github.com/zooctl/zooctl/internal/ops/inherit"
	"github.com/zooctl/zooctl/internal/ops/sequence"
	"github.com/zooctl/zooctl/internal/zk/zpath"
	"github.com/zooctl/zooctl/ops"
)

// Subtree is a [Tree] backed by a live ensemble. It skips the znodes reserved by ZooKeeper.
type Subtree struct {
	Conn       *ops.Conn
	Path       string
	Ephemerals bool     // include ephemeral znodes
	NoACL      bool     // do not read ACLs
	Omit       []string // globs of subtrees to exclude, as in [Without]; they need not be readable

	// Denied lists the znodes that the last iteration could not read.
	Denied ops.Failures

	onVisit  func(ops.Visit) // called for every znode; may be nil
	snapshot *snapshot       // if set, the znodes come from here instead of the servers
}

// Root returns the path of the subtree.
func (s *Subtree) Root() string { return s.Path }

// Nodes yields the znodes in name order. It buffers no more than [ops.Conn.Scan] does.
func (s *Subtree) Nodes(ctx context.Context) iter.Seq2[Node, error] {
	return func(yield func(Node, error) bool) {
		s.Denied = nil
		omit, err := parseTrackedSubtrees(ctx, s.Omit)
		if err != nil {
			yield(Node{}, err)
			return
		}

		for v, err := range s.visits(ctx) {
			if err != nil {
				yield(Node{}, err)
				return
			}

			if s.Conn.IsReserved(v.Path) && !s.Conn.IsReserved(s.Path) {
				continue
			}
			if omit.covers(v.Path) {
				if omit.isTopmostMatch(v.Path, s.Path) && !yield(Node{Path: v.Path, Omitted: true}, nil) {
					return
				}
				continue
			}

			if s.onVisit != nil {
				s.onVisit(v)
			}
			if v.Stat.EphemeralOwner != 0 && !s.Ephemerals {
				continue
			}

			n := s.toNode(ctx, v)
			if v.Path == s.Path {
				n.ignoredPatterns = s.Omit
				n.listsACL, err = s.isOpenOnPurpose(ctx, n)
			}
			if !yield(n, err) || err != nil {
				return
			}
		}
	}
}

// isOpenOnPurpose reports whether the subtree's root is open although its parent is private or unreadable.
func (s *Subtree) isOpenOnPurpose(ctx context.Context, root Node) (bool, error) {
	if s.Path == "/" || !root.hasKnownACL() || !isPlainOpen(root.ACL) {
		return false, nil
	}

	acl, _, err := s.Conn.ACL(ctx, ops.Parent(s.Path))
	switch {
	case errors.Is(err, ops.ErrNoAuth):
		return true, nil
	case errors.Is(err, ops.ErrNoNode): // deleted since the subtree was read
		return false, nil
	case err != nil:
		return false, err
	}
	return !inherit.IsPublic(acl), nil
}

// visits yields the znodes with everything that a [Node] needs.
func (s *Subtree) visits(ctx context.Context) iter.Seq2[ops.Visit, error] {
	if s.snapshot == nil {
		return s.Conn.Scan(ctx, s.Path, ops.ScanOptions{Data: true, ACL: !s.NoACL})
	}

	// A snapshot sends no request that would fail once ctx is done.
	return func(yield func(ops.Visit, error) bool) {
		for v, err := range s.snapshot.visits {
			err = cmp.Or(err, context.Cause(ctx))
			if !yield(v, err) || err != nil {
				return
			}
		}
	}
}

// Snapshot copies the subtree to an empty file in a single pass, and returns a tree that later changes do not affect.
// If some znodes cannot be read, the error is an [ops.Failures] and the file contains the rest.
func (s *Subtree) Snapshot(ctx context.Context, file io.ReadWriteSeeker, p Progress) (*File, error) {
	out := bufio.NewWriterSize(file, 64<<10)
	_, err := Write(ctx, s, out, Format{}, p)
	if err = errors.Join(err, out.Flush()); err != nil {
		return nil, err
	}
	return openSnapshot(file, s.Denied.OrNil())
}

// StableSnapshot is like Snapshot, but copies the subtree as it was at one moment, as [Export] does. It returns a tree
// together with those errors of Export that leave a complete file.
func (s *Subtree) StableSnapshot(ctx context.Context, file io.ReadWriteSeeker, p Progress) (*File, error) {
	opts := ExportOptions{Ephemerals: s.Ephemerals, NoACL: s.NoACL, Omit: s.Omit, Progress: p}
	out := bufio.NewWriterSize(file, 64<<10)
	_, flaws := Export(ctx, s.Conn, s.Path, out, opts)

	// The disk may have room for the file, but not for the spool as well. A quiet subtree needs no spool.
	if full := out.Flush(); full != nil {
		if _, err := file.Seek(0, io.SeekStart); err != nil || !truncate(file) {
			return nil, full
		}
		opts.Spool = unusableFile{full}
		out.Reset(file)
		_, flaws = Export(ctx, s.Conn, s.Path, out, opts)
	}

	if _, partial := errors.AsType[ops.Failures](flaws); flaws != nil && !partial && !errors.Is(flaws, ErrUnstable) {
		return nil, flaws
	}
	if err := out.Flush(); err != nil {
		return nil, err
	}
	return openSnapshot(file, flaws)
}

// openSnapshot opens the copy of a live subtree, and returns it together with flaws.
func openSnapshot(file io.ReadSeeker, flaws error) (*File, error) {
	f, err := OpenFileLimit(file, math.MaxInt32) // the servers already enforce a size limit
	if err != nil {
		return nil, err
	}
	f.from.isLive = true
	return f, flaws
}

func (s *Subtree) toNode(ctx context.Context, v ops.Visit) Node {
	if v.Err != nil {
		s.Denied = append(s.Denied, &ops.Error{Op: "get", Path: v.Path, Err: v.Err})
		return Node{Path: v.Path, Denied: true}
	}

	counted := v.Found
	if sequence.MayHideCounter(ctx, s.Conn, v.Found) {
		counted.Data = nil
	}
	return Node{
		Path:      v.Path,
		Data:      v.Data,
		ACL:       v.ACL,
		Ephemeral: v.Stat.EphemeralOwner != 0,
		AnyACL:    s.NoACL,
		Null:      v.Data == nil,
		Counters:  CountersOf(v.Path, counted),
	}
}

// Overlaps reports whether the subtree shares znodes with the one at path, or would if that existed. other may
// have a different chroot, or belong to a different ensemble.
func (s *Subtree) Overlaps(ctx context.Context, other *ops.Conn, path string) (bool, error) {
	// Find the root of the inner subtree, relative to each connection's chroot.
	ours, theirs := s.Path, path
	switch from, to := s.Conn.Absolute(ours), other.Absolute(theirs); {
	case zpath.Within(from, to):
		theirs = absolutePath(relativePath(from, to), theirs)
	case zpath.Within(to, from):
		ours = absolutePath(relativePath(to, from), ours)
	default:
		return false, nil
	}
	if other == s.Conn {
		return true, nil
	}

	here, exists, err := s.Conn.Exists(ctx, ours)
	for !exists && err == nil && ours != s.Path && theirs != "/" {
		ours, theirs = ops.Parent(ours), ops.Parent(theirs)
		here, exists, err = s.Conn.Exists(ctx, ours)
	}
	if !exists || err != nil {
		return false, err
	}

	there, exists, err := other.Exists(ctx, theirs)
	if here.Czxid == 0 { // the root's czxid is 0 in every ensemble, so compare server addresses
		return other.Server() == s.Conn.Server(), err
	}
	return exists && there.Czxid == here.Czxid && there.Ctime == here.Ctime, err
}
