package coord

import (
	"context"
	"sync"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/cmd/internal/report/waitreason"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/election"
)

// resignFlags holds the flags of 'elect resign'.
type resignFlags struct {
	wait cli.WaitFlag
	id   string
	now  bool
}

func newElectResign(a *cli.App) *cobra.Command {
	var f resignFlags
	cmd := &cobra.Command{
		Use:        "resign PATH [--id ID] [-w TIME] [--now]",
		SuggestFor: []string{"step-down", "stepdown", "leave", "failover"},
		Short:      "Ask the leader to resign",
		Long: `Ask the leader to resign, and wait until its job has stopped. If no standby is waiting,
zooctl prints a warning, and the leader still resigns.

A service that uses Curator's LeaderLatch ignores the request. With --now, zooctl deletes the
leader's znode if the leader does not respond within 3 seconds. With --now -w 0, zooctl deletes the
znode immediately. In both cases, the new leader starts before the old leader notices, so the two
overlap briefly.

Exit codes:
  1   there is no leader, or the leader's ID does not match --id`,
		Example: `  zooctl elect resign /leaders/billing -w 1m
  zooctl elect resign /leaders/billing --id db2 -w 30s`,
		Annotations: spec.Writes(spec.Znode, spec.ExitCodes(exit.No), spec.CreatesNothing),
		RunE: func(cmd *cobra.Command, args []string) error {
			return f.run(a, cmd, args)
		},
	}

	f.wait.Flag(cmd)
	cmd.Flags().StringVar(&f.id, "id", "", "`ID`: send the request only if the leader has this ID")
	cmd.Flags().BoolVar(&f.now, "now", false, "delete the leader's znode if the leader does not respond")

	return cmd
}

// run asks the leader to resign, and waits until it has.
func (f *resignFlags) run(a *cli.App, cmd *cobra.Command, args []string) error {
	path := a.Shell.Path(args[0])

	// The leader is kept across retries, so that a retry does not ask the next leader to resign.
	var leader *election.Leader
	notResigned := ""
	var checkStandby sync.Once
	err := a.Sessions.Await(cmd, f.wait, path, "the leader has not resigned in time", func(ctx context.Context, conn *ops.Conn, try bool) (err error) {
		if leader == nil {
			leader, err = election.Current(ctx, conn, path)
		}

		switch {
		case err != nil:
		case leader == nil:
			notResigned = "the election has no leader"
		case f.id != "" && leader.ID != f.id:
			notResigned = leader.ID + " leads"
		default:
			checkStandby.Do(func() { warnIfNoStandby(ctx, a, conn, path) })
			defer waitreason.Show(a.IO.Err, a.IO.Quiet, waitreason.Text("waiting for the leader "+leader.ID+" to resign from "+path))()
			err = election.Resign(ctx, conn, leader, f.now, try)
		}
		return err
	})
	if err != nil {
		return err
	}

	if notResigned != "" {
		a.IO.Notice(cli.Label(cli.CommandName(cmd), path) + notResigned)
		return cli.Reported(exit.No)
	}
	return a.IO.Print(render.Silent{Value: leader})
}

// warnIfNoStandby warns if the leader is the only candidate. A failed read must not prevent the resignation.
func warnIfNoStandby(ctx context.Context, a *cli.App, conn *ops.Conn, path string) {
	candidates, err := recipes.Contenders(ctx, conn, path)
	if err == nil && len(candidates) == 1 {
		a.IO.Warn(path + " has no standby, so it will have no leader until a candidate joins or rejoins")
	}
}
