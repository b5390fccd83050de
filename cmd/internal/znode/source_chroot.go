package znode

import (
	"path"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/internal/text/hints"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/backup"
)

const giveFullPath hints.Hint = "to use the original znodes, connect with the chroot, or add the full path, as in `zooctl {command} {source} {path}`"

// destinationOf is [backup.ImportOptions.Destination] with a hint for a source whose chroot is missing.
func destinationOf(cmd *cobra.Command, conn *ops.Conn, tree backup.Tree, opts backup.ImportOptions) (string, error) {
	destination, err := opts.Destination(conn, tree)
	if err == nil {
		return destination, nil
	}

	source := cmd.Flags().Arg(0)
	if source != "-" {
		source = hints.File(source)
	}
	return "", &cli.Failure{Op: cmd.Name(), Path: source, Err: &cli.UsageError{
		Reason: err.Error(),
		Hint:   giveFullPath.With(cmd.Name(), source, path.Join(backup.RecordedChroot(tree), tree.Root())),
	}}
}
