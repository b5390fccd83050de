package mirror

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"os"
	"slices"
	"strconv"
	"time"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/ops/folder"
	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/watch"
)

// These manifest entries let a restarted mirror distinguish a data loss from a deletion. Like the source
// entry, they cannot collide with a file name.
const (
	pzxidEntryPrefix = "/pzxid/"    // followed by the Pzxid of the subtree's root
	dataLostEntry    = "/data-lost" // the files are being kept; later writes could hide the loss from the Pzxid
)

// maxRestoreTime limits the wait for the rest of a restore, because the backup may have fewer znodes than the mirror.
// Progress does not extend it, or a client that keeps adding znodes would freeze the mirror.
const maxRestoreTime = 20 * time.Second

// Retainer keeps a mirror's files while the servers have lost the subtree. The files may be the last copy.
type Retainer struct {
	Top, Dir string
	// OtherSource means that Dir was mirrored from other servers, whose zxids are not comparable.
	OtherSource bool
	// DryRun keeps a starting mirror from waiting for the rest of a restore. A dry run does not record the new state,
	// so it would wait every time.
	DryRun bool
	// OnWait is called before the retainer waits for a missing or empty subtree. If it is nil, the retainer changes no
	// file, and fails with [ops.ErrNoNode] instead. It still waits for the rest of a restore that has begun.
	OnWait func()
	// OnPartial, if set, is called before the retainer waits for the rest of a restore, for at most limit.
	OnPartial func(limit time.Duration)

	restoreTime time.Duration // replaces maxRestoreTime in tests
}

// AddTo makes a watcher with opts consult the retainer before it reports lost znodes.
func (r Retainer) AddTo(opts *watch.Options) {
	opts.OnEmpty = r.OnEmpty
	opts.AwaitRestore = r.awaitRestore
	if r.OtherSource || r.DryRun {
		return
	}

	// A mirror that starts during an import finds a subtree that is neither empty nor complete.
	if written := manifestOf(r.Top, r.Dir); written != nil {
		_ = written.root.Close() // nothing was written
		opts.EarlierPzxid = written.pzxid()
		if written.has(dataLostEntry) {
			opts.EarlierPzxid = math.MaxInt64 // the loss is certain, however far the servers have advanced since
		}
	}
}

// OnEmpty is a function for [watch.Options.OnEmpty]. After a data loss, it waits until Top has a value or a
// child again, and then for the rest of the restore.
func (r Retainer) OnEmpty(ctx context.Context, c *ops.Conn, dataLost bool) error {
	if keep, err := r.mustKeepFiles(ctx, c, dataLost); err != nil || !keep {
		return err
	}
	if r.OnWait == nil {
		return &ops.Error{Op: "mirror", Path: r.Top, Err: errLostSubtree}
	}
	r.OnWait()

	// The watcher must not read in between, because it could find the first part of an import.
	for isEmpty := true; isEmpty; {
		var err error
		if isEmpty, err = r.awaitChangeIfEmpty(ctx, c); err != nil {
			return err
		}
	}
	r.awaitRestore(ctx, c)

	return ops.ErrMissed // the watcher reads the subtree again
}

// awaitChangeIfEmpty reports whether Top is missing or empty. If so, it first waits until that may have changed.
func (r Retainer) awaitChangeIfEmpty(ctx context.Context, c *ops.Conn) (wasEmpty bool, err error) {
	ctx, cancelWatches := context.WithCancel(ctx)
	defer cancelWatches()

	stat, exists, changed, err := c.ExistsW(ctx, r.Top)
	var childAdded <-chan ops.Event
	var names []string
	if exists {
		names, stat, childAdded, err = c.ChildrenW(ctx, r.Top)
	}
	names = slices.DeleteFunc(names, func(name string) bool { return ops.Join(r.Top, name) == "/zookeeper" })

	switch {
	case errors.Is(err, ops.ErrNoNode): // deleted between the two reads
		return true, nil
	case errors.Is(err, ops.ErrNoAuth): // the watcher reports an unreadable znode
		return false, nil
	case err != nil || len(names) > 0 || stat.DataLength > 0:
		return false, err
	}

	select {
	case <-changed:
	case <-childAdded:
	}
	return true, nil
}

// awaitRestore waits until Top has as many descendants as Dir has files and directories, or until the time is up.
// An import takes several transactions, and the mirror would delete the files of the znodes that are yet to come.
func (r Retainer) awaitRestore(ctx context.Context, c *ops.Conn) {
	written := manifestOf(r.Top, r.Dir)
	if written == nil {
		return
	}
	_ = written.root.Close() // nothing was written
	kept := written.countZnodes()

	limit := cmp.Or(r.restoreTime, maxRestoreTime)
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()

	for isFirst := true; ; isFirst = false {
		// A failed count says nothing about the import. If the error lasts, the watcher reports it.
		restored, _ := c.Count(ctx, r.Top)
		if restored >= kept {
			return
		}

		if isFirst && r.OnPartial != nil {
			r.OnPartial(limit)
		}
		if !await.Sleep(ctx, time.Second) {
			return
		}
	}
}

var errLostSubtree = errtext.New(ops.ErrNoNode, "%v, or it is empty: the servers have lost data, so the files are kept", ops.ErrNoNode)

// mustKeepFiles reports whether Dir has files from before a data loss, and records the loss in the manifest.
func (r Retainer) mustKeepFiles(ctx context.Context, c *ops.Conn, dataLost bool) (bool, error) {
	written := manifestOf(r.Top, r.Dir)
	if written == nil {
		return false, nil
	}
	defer func() { _ = written.root.Close() }() // the manifest is not buffered
	defer written.close()

	if written.has(dataLostEntry) {
		return true, nil
	}

	pzxid := written.pzxid()
	if pzxid == 0 {
		return false, nil
	}

	var err error
	if !dataLost && !r.OtherSource {
		dataLost, err = c.RolledBack(ctx, r.Top, pzxid)
	}
	if !dataLost || r.OnWait == nil {
		return dataLost, err
	}

	// Append instead of compacting, because a running Mirror has the same file open.
	if written.file, err = written.root.OpenFile(folder.Written, os.O_WRONLY|os.O_APPEND, 0); err == nil {
		_, err = written.file.WriteString("+" + dataLostEntry + "\n")
	}
	return true, err
}

// recordPzxid records which state of the subtree the directory holds after events, which are nil for the first
// copy. An empty subtree has no files to protect, and gets no entry. After a full read, recordPzxid also
// removes the mark that a Retainer may have appended.
func (m *Mirror) recordPzxid(events []watch.Event) (err error) {
	if m.watcher.IsDenied(m.rootZnode) {
		return nil
	}

	root, _ := m.watcher.Get(m.rootZnode)
	afterFullRead := events == nil || slices.ContainsFunc(events, func(e watch.Event) bool { return e.Kind == watch.Gap })
	pzxid := root.Stat.Pzxid
	if !afterFullRead {
		pzxid = max(pzxid, m.pzxid)
		for _, e := range events { // the watcher does not reread the parent of a new child
			if ops.Parent(e.Path) == m.rootZnode {
				pzxid = max(pzxid, e.Stat.Czxid)
			}
		}
	}

	if root.Stat.NumChildren == 0 && len(root.Data) == 0 {
		pzxid = 0
	}

	// A child that was created and deleted again must not change the directory.
	if m.pzxid != 0 && !m.written.filesChanged {
		pzxid = min(pzxid, m.pzxid)
	}
	m.written.filesChanged = false

	if pzxid != m.pzxid {
		err = m.written.remove(fmt.Sprint(pzxidEntryPrefix, m.pzxid))
	}
	m.pzxid = pzxid
	if err == nil && pzxid != 0 {
		err = m.written.add(fmt.Sprint(pzxidEntryPrefix, pzxid))
	}

	if err != nil || !afterFullRead {
		return err
	}
	delete(m.written.names, dataLostEntry)
	return m.written.compact()
}

// pzxid returns the recorded Pzxid, or 0 if the entry is missing or damaged.
func (m *manifest) pzxid() int64 {
	n, _ := strconv.ParseInt(m.value(pzxidEntryPrefix), 10, 64)
	return n
}
