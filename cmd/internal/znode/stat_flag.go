package znode

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/ops"
)

// addStatFlag registers --stat, which adds the znode's Stat to the output.
func addStatFlag(cmd *cobra.Command) {
	cmd.Flags().BoolP("stat", "s", false, "also show the Stat of PATH")
}

func hasStatFlag(cmd *cobra.Command) bool {
	asked, _ := cmd.Flags().GetBool("stat")
	return asked
}

// printStatsIfRequested prints the Stats if --stat is set and the format is text. It is for commands whose JSON output
// already includes them.
func printStatsIfRequested(a *cli.App, cmd *cobra.Command, all []statResult) error {
	if !hasStatFlag(cmd) || a.IO.Output != "text" {
		return nil
	}
	return showStats(a, all)
}

func showStats(a *cli.App, all []statResult) error {
	if len(all) == 0 {
		return nil
	}
	if a.Shell.MidLine {
		fmt.Fprintln(a.IO.Out)
	}
	if len(all) > 1 {
		return a.IO.Print(statsTable(all, false))
	}
	return a.IO.Print(statRecord(all[0], false))
}

// readAndPrintStatsIfRequested reads and prints the Stats if --stat is set. It is for commands whose output does not
// include them.
func readAndPrintStatsIfRequested(ctx context.Context, a *cli.App, cmd *cobra.Command, conn *ops.Conn, paths []string) error {
	if !hasStatFlag(cmd) {
		return nil
	}
	all, err := readStats(ctx, conn, paths)
	if err != nil {
		return err
	}
	return showStats(a, all)
}

func readStats(ctx context.Context, conn *ops.Conn, paths []string) ([]statResult, error) {
	var all []statResult
	for result, err := range statEach(ctx, conn, "stat", paths) {
		if err != nil {
			return nil, err
		}
		all = append(all, result)
	}
	return all, nil
}
