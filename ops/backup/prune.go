package backup

import (
	"context"
	"errors"
	"fmt"

	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire"
)

// findExtra finds the znodes that the tree does not have. Those below one that could not be read, here or
// by the writer of the tree, are unknown and stay. So do ephemeral znodes, which belong to their
// sessions, and the znodes above them.
func (i *importer) findExtra(ctx context.Context, known positions, denied []string) error {
	live := &Subtree{Conn: i.c, Path: i.root, Ephemerals: true, NoACL: true}
	kept := make(map[string]bool)
	unknown := make(map[string]bool)
	for _, p := range denied {
		unknown[p] = true
	}
	for n, err := range live.Nodes(ctx) {
		if errors.Is(err, ops.ErrNoNode) {
			break
		} else if err != nil {
			return err
		}
		if unknown[ops.Parent(n.Path)] && n.Path != i.root {
			unknown[n.Path] = true
		}
		if _, ok := known.find(n.Path); ok {
			continue
		}
		if n.Ephemeral || n.Denied || unknown[n.Path] || i.Ignore.path(n.Path) {
			for p := n.Path; !kept[p] && p != i.root; p = ops.Parent(p) {
				kept[p] = true
			}
			continue
		}
		i.extra = append(i.extra, ops.Entry{Path: n.Path, Stat: &ops.Stat{Version: n.version, Czxid: n.czxid}})
	}
	all := i.extra
	i.extra = nil
	for _, e := range all {
		if !kept[e.Path] {
			parent := ops.Parent(e.Path)
			if at, ok := known.find(parent); ok && i.todo[at].lacks&wire.PermDelete != 0 {
				return &ops.Error{Op: "import", Path: parent, Err: fmt.Errorf("%w to delete its children", ErrLockedOut)}
			}
			i.extra = append(i.extra, e)
			i.counts[Delete]++
			if i.Report != nil {
				i.Report(Step{Action: Delete, Path: e.Path})
			}
		}
	}
	i.unread = append(i.unread, live.deniedExtra(known)...)
	return nil
}

// deniedExtra returns the failures to read znodes that are not in a tree.
func (s *Subtree) deniedExtra(known positions) ops.Failures {
	var all ops.Failures
	for _, e := range s.Denied {
		if _, ok := known.find(e.Path); !ok {
			all = append(all, e)
		}
	}
	return all
}

// prune deletes the znodes that the tree does not have, children first.
func (i *importer) prune(ctx context.Context) error {
	if len(i.extra) == 0 {
		return nil
	}
	err := ops.Retry(ctx, ops.Transient, func() error {
		_, err := i.c.DeleteUnchanged(ctx, i.extra, ops.RemoveOptions{})
		return err
	})
	if kept, ok := errors.AsType[ops.Failures](asMeanwhile(err)); ok {
		i.unread = append(i.unread, kept...)
		return nil
	}
	return err
}
