package location

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"runtime/debug"

	"github.com/zooctl/zooctl/cmd/internal/data/datadir"
	"github.com/zooctl/zooctl/cmd/internal/report/failure"
	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/internal/text/hints"
	"github.com/zooctl/zooctl/internal/text/shellquote"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/backup"
)

const (
	checkDisk  hints.Hint = "use --at {zxid} to read the last state that can be reconstructed; run `zooctl disk check {dir}` for details"
	searchLogs hints.Hint = "run `zooctl disk log {dir} {path}` to search the transaction logs for this znode"
	listLog    hints.Hint = "run `zooctl disk log {file}` to list its transactions, or specify the data directory as disk:DIR to read the znodes"
	addPrefix  hints.Hint = "to read it, specify the source as disk:{name}"
)

// treeGCPercent is the GOGC setting while a tree loaded from a data directory is in memory. With the default
// of 100, the heap could grow to twice the size of the tree.
const treeGCPercent = 25

// openDataDir loads the subtree at l from a data directory's snapshot and transaction logs.
func (l Location) openDataDir(ctx context.Context) (backup.Tree, func(), error) {
	if err := ops.CheckPath(l.Path); err != nil {
		return nil, nil, l.Fail(l.Path, err, "")
	}

	dir, err := l.OpenDataDir(ctx, l.Disk)
	if err != nil {
		return nil, nil, err
	}
	defer dir.Close()

	before := debug.SetGCPercent(treeGCPercent)
	closeTree := func() { debug.SetGCPercent(before) }
	tree, err := dir.Load(ctx, l.Path, l.At)
	if err != nil {
		closeTree()
		return nil, nil, l.DataDirFailure(l.Disk, err)
	}

	for _, note := range tree.Notes {
		l.Notice("note: " + note)
	}

	reading := fmt.Sprintf("note: reading the server data in '%s' as it was at transaction %v", l.Disk, tree.At)
	if !dir.HasLogs() {
		reading += "; without transaction logs, it may mix states if clients were writing"
	}
	l.Notice(reading)

	if tree.Wrong != nil {
		return tree, closeTree, divergedError{l.DataDirFailure(l.Disk, tree.Wrong)}
	}
	return tree, closeTree, nil
}

// OpenDataDir opens a ZooKeeper data directory. The caller must close it.
func (e *Env) OpenDataDir(ctx context.Context, name string) (*datadir.Dir, error) {
	dir, err := datadir.Open(ctx, name)
	if err != nil {
		return nil, e.DataDirFailure(name, err)
	}
	if pid := dir.WriterPID(); pid != 0 {
		e.Notice(fmt.Sprintf("a server (process %d) is using %s: the last transactions may not be committed yet", pid, name))
	}
	return dir, nil
}

// DataDirFailure gives an error about a data directory its exit code and hint.
func (e *Env) DataDirFailure(name string, err error) error {
	if bad, ok := errors.AsType[*fs.PathError](err); ok {
		return e.Fail("", failure.InputFileError(bad.Path, bad), "")
	}

	var hint string
	if bad, ok := errors.AsType[*datadir.IncompleteError](err); ok && bad.Last != 0 {
		hint = checkDisk.With(fmt.Sprintf("%#x", bad.Last), hints.File(name))
	}
	if absent, ok := errors.AsType[*datadir.NotFoundError](err); ok {
		hint = notFoundHint(name, absent)
	}

	if _, ok := errors.AsType[*datadir.Damage](err); ok { // the error already includes the file name
		err, name = fmt.Errorf("the data in '%s' is incomplete or damaged: %w", name, err), ""
	}
	if errors.Is(err, datadir.ErrBadData) {
		err = errtext.New(failure.ErrInput, "%v", err)
	}
	return e.Fail(name, err, hint)
}

func notFoundHint(dir string, e *datadir.NotFoundError) string {
	if e.Deletion == nil {
		return searchLogs.With(hints.File(dir), e.Path)
	}
	return fmt.Sprintf("%v; to read the data from before the deletion, use --at before-delete or --at %v", e.Deletion, e.Deletion.Before())
}

// divergedError is returned together with a tree that was loaded from a data directory but does not match the
// digests in its transaction logs. A server started on these files would disagree with the leader.
type divergedError struct{ error }

func (d divergedError) Unwrap() error { return d.error }

// IsDiverged reports whether err means that a tree was loaded but does not match the digests in its transaction
// logs.
func IsDiverged(err error) bool {
	_, ok := errors.AsType[divergedError](err)
	return ok
}

// RejectDiverged passes through the results of [Location.Open], except that it closes and rejects a diverged tree.
func RejectDiverged(tree backup.Tree, closeTree func(), err error) (backup.Tree, func(), error) {
	if IsDiverged(err) {
		closeTree()
		return nil, nil, err
	}
	return tree, closeTree, err
}

// missingDiskPrefixError returns the error for a ZooKeeper data file or directory that was given without the disk:
// prefix.
func (e *Env) missingDiskPrefixError(name string, kind datadir.Kind) error {
	hint := addPrefix.With(shellquote.Word(name))
	switch {
	case name == "-":
		hint = "save the data to a file, and specify it as disk:FILE"
	case kind == datadir.Log:
		hint = listLog.With(hints.File(name))
	}
	err := errtext.New(backup.ErrFormat, "the source is an Apache ZooKeeper %s, not an export", kind)
	return e.Fail(name, err, hint)
}

// archiveError returns the error for a tar archive that was given in place of an export.
func (e *Env) archiveError(name string) error {
	file := shellquote.Word(name)
	if name == "-" {
		file = "FILE"
	}
	err := errtext.New(backup.ErrFormat, "the file is a tar archive, not an export")
	return e.Fail(name, err, "unpack it if it contains an export; if it contains a data directory, "+addPrefix.With(file))
}
