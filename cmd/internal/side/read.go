package side

import (
	"context"
	"os"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/ops/backup"
)

// AddAt gives cmd the flag --at, which applies to each of its sides that is a data directory.
func AddAt(cmd *cobra.Command) {
	cmd.Flags().String("at", "", "read a disk: side as it was at `ZXID|TIME`")
}

// Read returns the tree that the value of a flag names, and a function that closes it. A local file or
// folder of that name wins over a subtree. The tree stays the same while it is open, and a folder without
// a recorded path begins at "/". If some znodes cannot be read, the error is of the type ops.Failures,
// and the tree has all others.
func Read(ctx context.Context, a *cli.App, cmd *cobra.Command, arg string) (backup.Tree, func(), error) {
	s := Parse(a, arg)
	if _, err := os.Lstat(a.LocalPath(arg)); err == nil && arg != "/" {
		s = Side{App: a, Path: arg}
	}
	if !s.Znode {
		s.Path = a.LocalPath(s.Path)
	}
	return s.Snapshot(ctx, cmd, Side{App: a}, backup.Ignore{})
}
