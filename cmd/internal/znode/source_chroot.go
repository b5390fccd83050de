package znode

import (
	"path"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/internal/text/hints"
	"github.com/zooctl/zooctl/ops/backup"
)

const giveFullPath hints.Hint = "to use the original znodes, connect with the chroot, or add the full path, as in `zooctl {command} {source} {path}`"

// requirePathForChroot rejects a source that was exported under a chroot, if the connection has none and the user has
// given no destination. The recorded path would then be that of an unrelated subtree.
func requirePathForChroot(a *cli.App, cmd *cobra.Command, tree backup.Tree, destination string) error {
	chroot := backup.RecordedChroot(tree)
	if chroot == "" || destination != "" {
		return nil
	}

	t, err := a.Sessions.Target(cmd.Context())
	if err != nil || t.Chroot != "" {
		return err
	}

	source := cmd.Flags().Arg(0)
	if source != "-" {
		source = hints.File(source)
	}
	return &cli.Failure{Op: cmd.Name(), Path: source, Err: &cli.UsageError{
		Reason: "the source was exported with the chroot " + chroot + ", but this connection has none: specify the destination PATH",
		Hint:   giveFullPath.With(cmd.Name(), source, path.Join(chroot, tree.Root())),
	}}
}
