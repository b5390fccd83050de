package znode

import (
	"cmp"
	"context"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/ensemble/watches"
	"github.com/zooctl/zooctl/ops"
)

// maxRecursiveWatches limits the number of znodes for ls -R -w, which sets a watch on each of them.
const maxRecursiveWatches = 10000

// watchKeysFunc returns the watches that a command's -w flag sets for a path.
type watchKeysFunc func(ctx context.Context, conn *ops.Conn, path string) ([]watches.Key, error)

func dataWatchKeys(_ context.Context, _ *ops.Conn, path string) ([]watches.Key, error) {
	return []watches.Key{{Path: path, Kind: watches.Data}}, nil
}

func existsWatchKeys(_ context.Context, _ *ops.Conn, path string) ([]watches.Key, error) {
	return []watches.Key{{Path: path, Kind: watches.Existence}}, nil
}

func (f *lsFlags) watchKeys(ctx context.Context, conn *ops.Conn, path string) (all []watches.Key, _ error) {
	if !f.recursive {
		return []watches.Key{{Path: path, Kind: watches.Children}}, nil
	}

	for v, err := range conn.Scan(ctx, path, ops.ScanOptions{}) {
		switch {
		case err != nil:
			return nil, err
		case len(all) == maxRecursiveWatches:
			return nil, &cli.UsageError{Reason: "-w: the subtree is too large for a watch on each znode", Hint: "use the watch command with -r, which needs only one recursive watch"}
		}
		all = append(all, watches.Key{Path: v.Path, Kind: watches.Children})
	}
	return append(all, watches.Key{Path: path, Kind: watches.Data}), nil
}

// addWatchFlag adds zkCli.sh's -w flag to a command that runs in zooctl's shell. The watches are set before the
// command reads, so no change is missed in between.
func addWatchFlag(a *cli.App, cmd *cobra.Command, keys watchKeysFunc) {
	if !a.Shell.InShell {
		return
	}

	var asked bool
	a.Shell.ZkCliFlag(cmd, &asked, "watch", "w")

	answer := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if isLegacyWatchSyntax(a, cmd, args) {
			a.IO.Notice(cli.CommandName(cmd) + ": " + args[1] + " after the path stands for -w, as in zkCli.sh")
			args, asked = args[:1], true
			cmd.Flag("watch").Changed = true
		}
		if !asked {
			return answer(cmd, args)
		}

		err := withExpandedPaths(a, cmd, args, func(ctx context.Context, conn *ops.Conn, paths []string) error {
			return setWatches(ctx, a, conn, paths, keys)
		})
		if !hasResult(err) {
			return err
		}

		return cmp.Or(answer(cmd, args), err)
	}
}

// setWatches sets the shell's one-time watches for each of paths.
func setWatches(ctx context.Context, a *cli.App, conn *ops.Conn, paths []string, keys watchKeysFunc) error {
	var failures ops.Failures
	for _, path := range paths {
		all, err := keys(ctx, conn, path)
		for i := 0; i < len(all) && err == nil; i++ {
			err = a.Shell.Watches.Once(ctx, conn, all[i].On(a.Shell.Ensemble), a.IO.Output, nil)
		}
		if err == nil {
			continue
		}

		if err := failures.Add(err); err != nil {
			return err
		}
	}

	return failures.OrNil()
}

// isLegacyWatchSyntax reports whether the arguments use zkCli.sh's old syntax for -w, "PATH true" or "PATH
// watch". It returns false if the second argument is the name of an existing znode.
func isLegacyWatchSyntax(a *cli.App, cmd *cobra.Command, args []string) (old bool) {
	if len(args) == 2 && (args[1] == "true" || args[1] == "watch") {
		_ = a.Sessions.Do(cmd, func(ctx context.Context, conn *ops.Conn) error { // the command itself will report any error
			_, found, err := conn.Exists(ctx, a.Shell.Path(args[1]))
			old = err == nil && !found
			return err
		})
	}
	return old
}
