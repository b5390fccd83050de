package admin

import (
	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/side"
)

func newDisk(a *cli.App) *cobra.Command {
	return cli.CommandGroup(&cobra.Command{
		Use:   "disk",
		Short: "Read the snapshots and logs of Apache ZooKeeper",
		Long: `Disk reads the files of Apache ZooKeeper 3.4 to 3.9, without Java and without a server. It never
writes to them, so a server may be running. DIR is a dataDir, its version-2, a zoo.cfg, a .tar or
.tar.gz, or one snapshot or log. If the server has a dataLogDir, DIR is DATADIR,DATALOGDIR or the
folder with both.

In diff, cp, import, plan and apply, disk:DIR is the tree in these files and disk:DIR:/PATH a subtree,
without ephemeral znodes. --at ZXID|TIME reads it as it was then, if the logs are complete.
--at before-delete reads a subtree as it was before the first delete of its last recursive delete.

` + side.PointHelp,
		Example: `  zooctl disk log /var/lib/zookeeper /app/config --since 1h
  zooctl cp disk:/var/lib/zookeeper:/app /app --at before-delete`,
		GroupID: cli.GroupHealth,
	}, newDiskLog(a), newDiskCheck(a))
}

// diskArguments reads DIR, which may also be written as a side. path is "/" unless that side has one.
func diskArguments(a *cli.App, cmd *cobra.Command, arg string) (dir, path string, err error) {
	if arg == "" {
		return "", "", cli.UsageErrorf(cmd, "DIR is empty")
	}
	if dir, path, ok := a.DiskSide(arg); ok {
		return dir, path, nil
	}
	return a.DataDirectory(arg), "/", nil
}
