package transfer

import (
	"bufio"
	"context"
	"errors"
	"os"

	"github.com/zooctl/zooctl/cmd/internal/data/localfile"
	"github.com/zooctl/zooctl/cmd/internal/report/failure"
	"github.com/zooctl/zooctl/internal/sys/atomicfile"
	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/ops/backup"
)

const newDestinationHint = "specify a new file or directory; do not delete the existing one if an earlier mv created it, because it may be the only copy of the moved znodes"

// toLocal moves the subtree to an export file or directory.
func (m *move) toLocal(ctx context.Context) error {
	store := m.writeDurableCopy
	if m.opts.DryRun {
		store = func(ctx context.Context) error {
			return m.withLocalCopy(ctx, func(tree backup.Tree, overwrite bool) error {
				return dryRunLocal(ctx, m.to, tree, overwrite, m.opts.Report)
			})
		}
	}
	return m.gate.MoveOut(m.source, m.to.Path, store)
}

// writeDurableCopy writes a durable copy to the destination file or directory.
func (m *move) writeDurableCopy(ctx context.Context) error {
	err := m.withLocalCopy(ctx, func(tree backup.Tree, overwrite bool) error {
		// Do not record the move yet if the destination may be an unrelated export. With a move record, a retry would
		// mistake that export for its own.
		if overwrite || !hasContent(m.to.Path) {
			if err := m.recordStart(ctx, nil); err != nil {
				return err
			}
		}

		// Only a directory needs a backup, since a file is replaced atomically.
		if overwrite && isDirectory(m.to) {
			if err := m.saveRecoveryFile(ctx, tree); err != nil {
				return err
			}
		}

		_, err := writeLocal(ctx, m.to, tree, overwrite)
		return err
	})
	if err == nil && !m.startedWriting {
		err = m.recordStart(ctx, nil)
	}
	if err == nil {
		err = localfile.WriteError(m.to.Path, localfile.Sync(m.to.Path)) // fsync before the source is deleted
	}

	switch {
	case err == nil:
		m.record.removeRecoveryFile()
		return m.markCopied()
	case !m.resumed && ctx.Err() == nil: // nothing has changed, and retrying would fail again
		m.startedWriting = false
		_ = m.record.remove() // a leftover record is harmless without a copy
	}
	return err
}

// saveRecoveryFile saves the intended contents of an export directory before it is rewritten, because an
// interrupted rewrite leaves the directory unreadable.
func (m *move) saveRecoveryFile(ctx context.Context, tree backup.Tree) error {
	err := atomicfile.Replace(m.record.recoveryFile(), func(f *os.File) error {
		out := bufio.NewWriterSize(f, 64<<10)
		_, err := backup.Write(ctx, tree, out, backup.Format{}, nil)
		return errors.Join(err, out.Flush())
	})
	return localfile.WriteError(m.record.recoveryFile(), err)
}

// withLocalCopy calls write with the tree that the destination file or directory must contain. It does
// nothing if the destination already contains the whole source. When resuming, the tree also includes the
// znodes that earlier runs deleted from the source.
func (m *move) withLocalCopy(ctx context.Context, write func(tree backup.Tree, overwrite bool) error) error {
	if containsWholeSource(ctx, m.to.Path, m.source) {
		return nil
	}

	if m.resumed && !isMirrorOrSubdirectory(m.to.Path) {
		earlier, closeTree := openExistingExport(m.to.Path)
		if earlier == nil && isDirectory(m.to) {
			earlier, closeTree = openExistingExport(m.record.recoveryFile())
		}
		defer closeTree()
		switch {
		case earlier == nil && !m.record.Copied && isDirectory(m.to): // the first copy was interrupted
			return write(m.source, true)
		case earlier != nil && earlier.Root() == m.source.Root():
			return write(m.source.Onto(earlier, m.checkUnedited), true)
		}
	}

	err := write(m.source, false)
	if bad, ok := errors.AsType[*failure.Failure](err); ok && bad.HintFlag == "overwrite" {
		bad.Hint, bad.HintFlag = newDestinationHint, ""
	}
	return err
}

// checkUnedited returns an error if a znode in the local copy was edited after an earlier run wrote it.
func (m *move) checkUnedited(n backup.Node) error {
	if m.previousRecord.isOwnCopy(m.source.Root(), n) {
		return nil
	}
	err := errtext.New(failure.ErrNotWritten, "%s was edited in the local copy and differs from the source", n.Path)
	return m.to.Fail(m.to.Path, err, newDestinationHint)
}
