package cluster

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/localcluster"
)

func newServerShim(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:   "shim DIR",
		Short: "Create drop-in replacements for Apache ZooKeeper's scripts",
		Long: `Create a directory that imitates an Apache ZooKeeper distribution, for test harnesses that
expect one.

The bin subdirectory contains the following scripts, which do not need Java. The scripts run this
zooctl binary, or $ZOOCTL if it is set.

  zkServer.sh     supports start, start-foreground, stop, restart, status and version
  zkCli.sh        has the same flags, commands and output as Apache's script
  java            when first on PATH, runs zooctl for ZooKeeper's main classes and the real java for all others
  zookeeper-*.sh  replace Kafka's server-start, server-stop and shell scripts`,
		Example: `  zooctl server shim ~/zookeeper
  PATH=$HOME/zookeeper/bin:$PATH ZOOKEEPER_PATH=$HOME/zookeeper pytest
  ~/zookeeper/bin/zkCli.sh -server zk1:2181 ls /`,
		Annotations: spec.Local(spec.File, spec.WritesLastArgument, spec.ExitCodes(exit.BadData)),
		RunE: func(cmd *cobra.Command, args []string) error {
			dir, err := filepath.Abs(args[0])
			if err != nil {
				return err
			}

			program, err := executablePath()
			if err == nil {
				err = localcluster.WriteShim(dir, program)
			}
			if err != nil {
				return &cli.Failure{Op: cli.CommandName(cmd), Path: args[0], Err: err}
			}

			return a.IO.Print(render.Text{Value: map[string]string{"path": dir}, Text: dir})
		},
	}
}

// executablePath returns the absolute path of zooctl. It prefers the path through which zooctl was invoked,
// if that refers to the running executable, because a symlink on PATH stays valid after an upgrade while its
// target may not.
func executablePath() (string, error) {
	exe, err := os.Executable()
	if err != nil {
		return "", err
	}

	invokedPath, err := exec.LookPath(os.Args[0])
	if err != nil {
		return exe, nil
	}

	invokedPath, err = filepath.Abs(invokedPath)
	is, err1 := os.Stat(exe)
	as, err2 := os.Stat(invokedPath)
	if errors.Join(err, err1, err2) != nil || !os.SameFile(is, as) {
		return exe, nil
	}
	return invokedPath, nil
}
