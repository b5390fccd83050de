package admin

import (
	"context"
	"errors"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/internal/ops/members"
	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/internal/text/hints"
	"github.com/zooctl/zooctl/localcluster"
	"github.com/zooctl/zooctl/ops"
)

const (
	listMembers hints.Hint = "run `zooctl config` to list the servers"
	checkChange hints.Hint = "run `zooctl config` to see whether the change was made"
)

func newReconfig(a *cli.App) *cobra.Command {
	subs := []*cobra.Command{newReconfigAdd(a), newReconfigRm(a)}
	if a.Shell.InShell {
		subs = append(subs, newReconfigChange(a))
	}

	return cli.CommandGroup(&cobra.Command{
		Use:   "reconfig",
		Short: "Add servers to the ensemble, or remove them",
		Long: `Change the members of a running ensemble.

zooctl first checks that a majority of the voting servers in the new configuration is serving.
Apache ZooKeeper requires reconfigEnabled=true. You also need write permission on /zookeeper/config,
which by default only the superuser has.`,
		Example: `  zooctl reconfig add 'server.4=zk4:2888:3888;2181'
  zooctl reconfig rm 4`,
		GroupID: cli.GroupHealth,
	}, subs...)
}

// reconfigFlags control the quorum check that precedes a membership change.
type reconfigFlags struct {
	force   bool
	sources sourceFlags
}

func (f *reconfigFlags) register(cmd *cobra.Command) {
	cmd.Flags().BoolVar(&f.force, "force", false, "skip the check that enough members are serving")
	f.sources.registerDiscover(cmd.Flags())
}

// reconfigCommand sets up the flags and RunE of a command that changes the membership. It calls add for each
// argument to build the change.
func reconfigCommand(a *cli.App, cmd *cobra.Command, add func(change *members.Change, arg string) error) *cobra.Command {
	var flags reconfigFlags
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		var change members.Change
		for _, arg := range args {
			if err := add(&change, arg); err != nil {
				return cli.UsageErrorf(cmd, "%v", err)
			}
		}
		return reconfigure(a, cmd, &change, flags)
	}

	flags.register(cmd)
	return cmd
}

// reconfigure applies a membership change and prints the new members.
func reconfigure(a *cli.App, cmd *cobra.Command, change *members.Change, flags reconfigFlags) error {
	sessions := a.Sessions.Keep(cmd.Context(), false)
	change.OnMessage = a.IO.Notice
	change.Redial = func(ctx context.Context) (*ops.Conn, error) { return sessions.OpenWith(ctx, withoutChroot) }

	return a.Sessions.DoApart(cmd.Context(), withoutChroot, func(ctx context.Context, conn *ops.Conn) error {
		if !flags.force {
			m, err := newEnsembleMonitor(ctx, a, flags.sources)
			if err != nil {
				return err
			}
			defer m.Close()
			change.Monitor = m
		}

		now, err := change.Apply(ctx, conn)
		if err != nil {
			return reconfigFailure(cmd, err)
		}
		return a.IO.Print(membersView(now))
	})
}

// reconfigFailure wraps a reconfiguration error so that it has the right exit code and hint.
func reconfigFailure(cmd *cobra.Command, err error) error {
	name := cli.CommandName(cmd)
	var failed *ops.Error
	switch {
	case errors.Is(err, members.ErrStandalone):
		return standaloneError(cmd)
	case errors.Is(err, members.ErrNoMember) && errors.As(err, &failed):
		return &cli.Failure{Op: name, Path: failed.Path, Err: localcluster.ErrNoNode, Hint: listMembers.With()}
	case errors.Is(err, members.ErrNoMajority):
		temporary := errtext.New(context.DeadlineExceeded, "%v", err)
		hint := "start the missing servers; if they are running, list them in --servers (--discover finds only current members); --force skips the check"
		return &cli.Failure{Op: name, Err: temporary, Hint: hint}
	case errors.Is(err, ops.ErrNoAuth) && errors.As(err, &failed) && failed.Op == "reconfig":
		reason := errtext.New(ops.ErrNoAuth, "not authorized: reconfig requires write permission on /zookeeper/config, which by default only the superuser has")
		return &cli.Failure{Op: name, Err: reason, Hint: "use --auth with the identity in the servers' superDigest, or have the superuser grant you write permission on /zookeeper/config"}
	case errors.Is(err, ops.ErrOutcomeUnknown):
		return &cli.Failure{Op: name, Err: err, Hint: checkChange.With()}
	}
	return err
}
