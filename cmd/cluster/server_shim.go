package cluster

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/cmd/render"
	"github.com/zooctl/zooctl/localcluster"
)

func newServerShim(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:   "shim DIR",
		Short: "Write a stand-in for a distribution of Apache ZooKeeper",
		Long: `Write a folder that passes for Apache ZooKeeper, for test harnesses that start a
distribution.

Its bin has these scripts, which need no Java. They run this zooctl, or $ZOOCTL.

  zkServer.sh     start, start-foreground, stop, restart, status and version
  zkCli.sh        the same flags, commands and output as Apache's
  java            first on PATH, it replaces ZooKeeper's classes, and runs the real java for the rest
  zookeeper-*.sh  Kafka's server-start, server-stop and shell`,
		Example: `  zooctl server shim ~/zookeeper
  PATH=$HOME/zookeeper/bin:$PATH ZOOKEEPER_PATH=$HOME/zookeeper pytest
  ~/zookeeper/bin/zkCli.sh -server zk1:2181 ls /`,
		Annotations: spec.Local(spec.File, spec.WritesLastArgument, spec.Exits(exit.BadData)),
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
			return a.Print(render.Text{Value: map[string]string{"path": dir}, Text: dir})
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
