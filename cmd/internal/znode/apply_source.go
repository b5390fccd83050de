package znode

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/data/location"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/backup"
)

// parseSource parses the source argument of plan and apply. An existing local file takes precedence over a
// znode with the same path.
func parseSource(env *location.Env, args []string) location.Location {
	_, err := os.Lstat(args[0])
	// An absolute path can mean a znode only if PATH is given. Otherwise the subtree would be applied to
	// itself.
	mayBeZnode := errors.Is(err, fs.ErrNotExist) && len(args) == 2 && ops.CheckPath(args[0]) == nil
	if err == nil || (strings.HasPrefix(args[0], "/") && !mayBeZnode) {
		return env.File(args[0])
	}
	return env.Parse(args[0])
}

// openSource opens the current state of the source. If a live source has unreadable znodes, it stores that
// error in f.sourceReadErr and returns the rest.
func (f *applyFlags) openSource(a *cli.App, cmd *cobra.Command) (backup.Tree, func(), error) {
	env := f.source.Env
	if f.source.IsLocal() {
		return env.OpenLocal(cmd.Context(), f.source.Path, f.opts.Path)
	}

	ctx, cancel := a.Sessions.WithTimeout(cmd.Context())
	defer cancel()
	if f.source.Disk != "" {
		return location.RejectDiverged(f.source.Snapshot(ctx, env.File(""), backup.Ignore{}))
	}

	target := env.Subtree(cmp.Or(f.opts.Path, f.source.Path))
	if err := rejectOverlap(ctx, cmd, f.source, target); err != nil {
		return nil, nil, err
	}

	tree, closeTree, err := f.source.Snapshot(ctx, target, backup.Ignore{Paths: f.opts.Ignore.Paths})
	if !hasResult(err) {
		return nil, nil, err
	}
	f.sourceReadErr = err
	return tree, closeTree, nil
}

// rejectOverlap rejects an overlapping source and destination. Otherwise --prune could delete the source, and
// --watch could copy its own output.
func rejectOverlap(ctx context.Context, cmd *cobra.Command, from, to location.Location) error {
	source, err := from.Ensemble.Conn(ctx)
	if err != nil {
		return err
	}
	target, err := to.Ensemble.Conn(ctx)
	if err != nil {
		return err
	}

	overlap, err := (&backup.Subtree{Conn: source, Path: from.Path}).Overlaps(ctx, target, to.Path)
	if overlap {
		return cli.UsageErrorf(cmd, "%s and %s overlap: the source and the destination must not contain each other; copy the source to another path first", from.Path, to.Path)
	}
	return err
}

// isPipe reports whether name refers to stdin or a named pipe, which can be read only once.
func isPipe(name string) bool {
	info, err := os.Stat(name)
	return name == "-" || (err == nil && info.Mode()&fs.ModeNamedPipe != 0)
}
