package side

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"runtime/debug"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/datadir"
	"github.com/zooctl/zooctl/internal/errtext"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/backup"
)

// DiskHelp ends the help of commands that read a data directory.
const DiskHelp = `

disk:DIR or disk:DIR:/PATH reads a data directory of Apache ZooKeeper: see 'zooctl help disk'.`

// treeGCPercent applies while a replayed tree is in memory. By default, garbage could double that memory.
const treeGCPercent = 25

func (s Side) openDisk(ctx context.Context, cmd *cobra.Command) (backup.Tree, func(), error) {
	if err := ops.CheckPath(s.Path); err != nil {
		return nil, nil, &cli.Failure{Op: cli.CommandName(cmd), Path: s.Path, Err: err}
	}
	dir, err := OpenDir(s.App, cmd, s.Disk)
	if err != nil {
		return nil, nil, err
	}
	before := debug.SetGCPercent(treeGCPercent)
	closeTree := func() { debug.SetGCPercent(before) }
	tree, err := dir.Load(ctx, s.Path, pointOf(cmd))
	if err != nil {
		closeTree()
		return nil, nil, DiskFailure(cmd, s.Disk, err)
	}
	for _, note := range tree.Notes {
		s.App.Notice(note)
	}
	s.App.Notice(fmt.Sprintf("read %s up to %v", s.Disk, tree.At))
	if tree.Wrong != nil {
		return tree, closeTree, diverged{DiskFailure(cmd, s.Disk, tree.Wrong)}
	}
	return tree, closeTree, nil
}

// OpenDir finds the files of a data directory.
func OpenDir(a *cli.App, cmd *cobra.Command, name string) (*datadir.Dir, error) {
	dir, err := datadir.Open(cmd.Context(), name)
	if err != nil {
		return nil, DiskFailure(cmd, name, err)
	}
	if pid := dir.Writer(); pid != 0 {
		a.Notice(fmt.Sprintf("a server (process %d) is using %s: the last transactions may not be committed yet", pid, name))
	}
	return dir, nil
}

// DiskFailure gives an error about a data directory its exit code and hint.
func DiskFailure(cmd *cobra.Command, name string, err error) error {
	failure := &cli.Failure{Op: cli.CommandName(cmd), Path: name, Err: err}
	if bad, ok := errors.AsType[*fs.PathError](err); ok {
		return &cli.Failure{Op: failure.Op, Err: cli.InputFileError(bad.Path, bad)}
	}
	if bad, ok := errors.AsType[*datadir.Incomplete](err); ok && bad.Last != 0 {
		failure.Hint = fmt.Sprintf("the tree is known up to --at %#x; 'zooctl disk check' says more", bad.Last)
	}
	if _, ok := errors.AsType[*datadir.Damage](err); ok { // it names its file
		failure.Path = ""
	}
	switch {
	case errors.Is(err, ops.ErrNoNode):
		failure.Hint = "'zooctl disk log DIR PATH' shows the zxid of its delete; give --at that zxid minus 1"
	case errors.Is(err, datadir.ErrData):
		failure.Err = errtext.New(cli.ErrInput, "%v", err)
	}
	return failure
}

// diverged comes with a tree that a server would have, and that differs from its leader's.
type diverged struct{ error }

func (d diverged) Unwrap() error { return d.error }

// Diverged reports whether a side is open, but does not match the digests in its logs.
func Diverged(err error) bool {
	_, ok := errors.AsType[diverged](err)
	return ok
}

// Trusted passes on the results of opening a side, but refuses a tree that has diverged.
func Trusted(tree backup.Tree, closeTree func(), err error) (backup.Tree, func(), error) {
	if Diverged(err) {
		closeTree()
		return nil, nil, err
	}
	return tree, closeTree, err
}

// forgotDisk refuses a file or folder of Apache ZooKeeper that is named like an export.
func forgotDisk(cmd *cobra.Command, name string, kind datadir.Kind) error {
	hint := fmt.Sprintf("disk:%s reads it", name)
	switch {
	case name == "-":
		hint = "save it to a file, which disk:FILE reads"
	case kind == datadir.Log:
		hint = fmt.Sprintf("'zooctl disk log %s' lists its transactions, and disk:DIR reads the tree of its data directory", name)
	}
	err := errtext.New(backup.ErrFormat, "it is a %s of Apache ZooKeeper, not an export", kind)
	return &cli.Failure{Op: cli.CommandName(cmd), Path: name, Err: err, Hint: hint}
}
