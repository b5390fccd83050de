package repl

import (
	"context"
	"errors"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/cmd/internal/report/outcome"
	"github.com/zooctl/zooctl/internal/text/hints"
	"github.com/zooctl/zooctl/ops"
)

const connectElsewhere hints.Hint = "the shell now uses this address although the connection failed; use `connect SERVERS` to switch to other servers"

func newConnect(a *cli.App) *cobra.Command {
	return foregroundOnly(a, &cobra.Command{
		Use:   "connect [HOST:PORT|NAME]",
		Short: "Close the session and open a new one, as in zkCli.sh",
		Long: `Close the session as 'close' does, and open a new one.

If you specify an ensemble, the shell switches to it as 'use' does, even if none of its servers
responds.`,
		Example: `  connect zk1:2181
  connect`,
		GroupID:           cli.GroupShell,
		Annotations:       spec.Reads(spec.Word.Optional(), spec.ShellOnly, spec.ExitCodes(exit.BadData)),
		ValidArgsFunction: cli.NewCompleter(a).Ensembles,
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			var next cli.Ensemble
			if len(args) == 1 {
				if next, err = ensembleToUse(a, cmd, args[0], true); err != nil {
					return err
				}
			}

			// The old ensemble may be unreachable, which must not prevent the switch.
			_ = a.Sessions.EndSession(cmd.Context())
			if next.Count() > 0 {
				switchTo(a, next)
				a.Sessions.Resolved = nil
			}

			err = a.Sessions.Do(cmd, func(context.Context, *ops.Conn) error { return nil })
			// The default hint suggests --servers, which would apply to only one command.
			if _, hint := outcome.Of(err); errors.Is(err, ops.ErrNoServer) && hint.Flag == "servers" {
				return &cli.Failure{Op: cli.CommandName(cmd), Err: err, Hint: connectElsewhere.With()}
			}
			return err
		},
	})
}
