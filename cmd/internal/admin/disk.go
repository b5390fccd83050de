package admin

import (
	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
)

func newDisk(a *cli.App) *cobra.Command {
	return cli.CommandGroup(&cobra.Command{
		Use:   "disk",
		Short: "Read the snapshots and logs of Apache ZooKeeper",
		Long: `Read the data files of Apache ZooKeeper 3.4 to 3.10, without Java or a server.

zooctl only reads the files, so you do not need to stop the server. DIR can be a dataDir, its
version-2 subdirectory, a zoo.cfg, a .tar or .tar.gz archive, or a single snapshot or log file. If
the server has a separate dataLogDir, specify DATADIR,DATALOGDIR or a directory that contains both.

To read or restore znodes from these files, pass disk:DIR as the source to cp, diff, import, plan or
apply. See 'zooctl help locations'.`,
		Example: `  zooctl disk log /var/lib/zookeeper /app/config --since 1h
  zooctl cp disk:/var/lib/zookeeper:/app /app --at before-delete`,
		GroupID: cli.GroupHealth,
	}, newDiskLog(a), newDiskCheck(a))
}

// parseDirArgument parses the DIR argument, which may also be a location such as disk:DIR:/PATH. The returned
// path defaults to "/".
func parseDirArgument(a *cli.App, cmd *cobra.Command, arg string) (dir, path string, err error) {
	if arg == "" {
		return "", "", cli.UsageErrorf(cmd, "the DIR argument is an empty string: specify a data directory")
	}
	if dir, path, ok := a.Shell.DiskSide(arg); ok {
		return dir, path, nil
	}
	return a.Shell.DataDirectory(arg), "/", nil
}
