package repl

import (
	"cmp"
	"context"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/internal/await"
)

func newRepeat(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "repeat N TIME COMMAND [ARG…]",
		Short: "Run a command several times",
		Long: `Run a command N times, with a pause of TIME in between.

repeat continues even if a run fails. Press Ctrl-C to stop it. repeat returns the exit code of the
last run.`,
		Example: `  repeat 3 1s stat /app
  repeat 2 500ms ls -l /app`,
		GroupID:           cli.GroupShell,
		Annotations:       spec.Local(spec.Word, spec.Word, spec.Word, spec.Word.ZeroOrMore(), spec.ShellOnly, spec.ExitsLikeAnyCommand()),
		ValidArgsFunction: completeCommand(a, 2),
		RunE: func(cmd *cobra.Command, args []string) error {
			n, err := strconv.Atoi(args[0])
			if err != nil || n < 1 {
				return cli.UsageErrorf(cmd, "invalid repeat count %q", args[0])
			}
			var pause cli.Duration
			if err := pause.Set(args[1]); err != nil {
				return cli.UsageErrorf(cmd, "%q is %v", args[1], err)
			}

			a.IO.NoPager = true
			status := 0
			for i := range n {
				if err := cmp.Or(scriptInterruption(a), context.Cause(cmd.Context())); err != nil {
					return err
				}
				if i > 0 && !await.Sleep(cmd.Context(), time.Duration(pause)) {
					return context.Cause(cmd.Context())
				}

				status = runWithAliases(cmd.Context(), a, args[2:])
				if a.Shell.Exited {
					break
				}
			}
			return cli.Exit(status)
		},
	}

	cmd.Flags().SetInterspersed(false) // later flags belong to the inner command

	return cmd
}

// completeCommand returns the completion function for a built-in such as repeat or time, which takes n
// arguments of its own followed by another command.
func completeCommand(a *cli.App, n int) cobra.CompletionFunc {
	return func(cmd *cobra.Command, args []string, word string) ([]string, cobra.ShellCompDirective) {
		if len(args) < n {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}

		directive := cobra.ShellCompDirectiveNoFileComp
		var all []string
		list, _ := cli.NewCompleter(a).Suggest(cmd.Context(), append(args[n:len(args):len(args)], word))
		for _, s := range list {
			all = append(all, cobra.CompletionWithDesc(s.Text, s.Description))
			if s.Open {
				directive |= cobra.ShellCompDirectiveNoSpace
			}
		}
		return all, directive
	}
}
