package cluster

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/exit"
	"github.com/zooctl/zooctl/cmd/internal/spec"
	"github.com/zooctl/zooctl/cmd/render"
	"github.com/zooctl/zooctl/localcluster"
)

func newServerShim(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:   "shim DIR",
		Short: "Write a folder that passes for a distribution of Apache ZooKeeper",
		Long: `Shim writes scripts into DIR for programs that start Apache ZooKeeper from its
distribution, test harnesses above all: bin/zkServer.sh, which knows start,
start-foreground, stop, restart, status and version; and bin/java, which put first
on PATH runs a server where ZooKeeper's classes are asked for, and the real java for
everything else. bin/zookeeper-server-start.sh and -stop.sh start and stop a server
as in Apache Kafka. bin/zkCli.sh, and bin/zookeeper-shell.sh as in Apache Kafka, take the
flags and commands of those and print the same, without Java. All run this zooctl, or
the one that the variable ZOOCTL names.`,
		Example: `  zooctl server shim ~/zookeeper
  PATH=$HOME/zookeeper/bin:$PATH ZOOKEEPER_PATH=$HOME/zookeeper pytest
  ~/zookeeper/bin/zkCli.sh -server zk1:2181 ls /`,
		Annotations: spec.Local(spec.File, spec.Exits(exit.BadData)),
		RunE: func(cmd *cobra.Command, args []string) error {
			dir, err := filepath.Abs(args[0])
			if err != nil {
				return err
			}
			program, err := thisProgram()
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

// thisProgram returns the path of zooctl. It prefers the path as typed, which survives an upgrade, if that
// leads to the running program.
func thisProgram() (string, error) {
	exe, err := os.Executable()
	if err != nil {
		return "", err
	}
	typed, err := exec.LookPath(os.Args[0])
	if err != nil {
		return exe, nil
	}
	typed, err = filepath.Abs(typed)
	is, err1 := os.Stat(exe)
	as, err2 := os.Stat(typed)
	if errors.Join(err, err1, err2) != nil || !os.SameFile(is, as) {
		return exe, nil
	}
	return typed, nil
}
