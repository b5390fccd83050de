package side

import (
	"context"
	"os"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/ops/backup"
)

// Read returns the tree that the value of a flag names, and a function that closes it. A local file or
// folder of that name wins over a subtree. The tree stays the same while it is open, and a folder without
// a recorded path begins at "/". If some znodes cannot be read, the error is of the type ops.Failures,
// and the tree has all others.
func Read(ctx context.Context, a *cli.App, cmd *cobra.Command, arg string) (backup.Tree, func(), error) {
	s := Parse(a, arg)
	if _, err := os.Lstat(a.LocalPath(arg)); err == nil && arg != "/" {
		s = Side{App: a, Path: arg}
	}
	if s.Local() {
		s.Path = a.LocalPath(s.Path)
	}
	if err := CheckAt(cmd, s); err != nil {
		return nil, nil, err
	}
	return Trusted(s.Snapshot(ctx, cmd, Side{App: a}, backup.Ignore{}))
}
