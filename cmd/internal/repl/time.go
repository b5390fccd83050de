package repl

import (
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
)

func newTime(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "time COMMAND [ARG…]",
		Short: "Run a command and report how long it took",
		Long: `Run a command, and report on stderr how long it took.

The time is measured from the first request until the result is complete. The timed command's exit
code is returned unchanged.`,
		Example: `  time get /app
  time ls -R /app > /dev/null`,
		GroupID:           cli.GroupShell,
		Annotations:       spec.Local(spec.Word, spec.Word.ZeroOrMore(), spec.ShellOnly, spec.ExitsLikeAnyCommand()),
		ValidArgsFunction: completeCommand(a, 0),
		RunE: func(cmd *cobra.Command, args []string) error {
			a.IO.NoPager = true // time spent in a pager would be counted
			start := time.Now()
			status := runWithAliases(cmd.Context(), a, args)
			fmt.Fprintf(a.IO.Err, "took %v\n", time.Since(start).Round(10*time.Microsecond))
			return cli.Exit(status)
		},
	}

	cmd.Flags().SetInterspersed(false) // later flags belong to the inner command

	return cmd
}
