package coord

import (
	"context"
	"time"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/coord/internal/membership"
	"github.com/zooctl/zooctl/cmd/internal/subprocess"
	"github.com/zooctl/zooctl/internal/sys/sdnotify"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
	members "github.com/zooctl/zooctl/recipes/group"
	"github.com/zooctl/zooctl/recipes/runner"
)

func newGroupJoin(a *cli.App) *cobra.Command {
	var j joinFlags

	cmd := &cobra.Command{
		Use:        "join PATH [ID] [--data VALUE] [--health CMD] [--pid PID | -- CMD [ARG…]]",
		Aliases:    []string{"register"},
		SuggestFor: []string{"add", "run"},
		Short:      "Join a group",
		Long: `Join a group for as long as a command or script runs.

The member leaves the group when CMD or the --pid process exits. If you specify neither, the member
stays until zooctl receives a signal. zooctl returns CMD's exit code. ID defaults to HOST:PID.

If the ID is already in use, for example shortly after a crash, zooctl waits until it is free. If
the member's znode or session is lost, zooctl rejoins automatically and CMD keeps running.

CMD normally starts after the member has joined. With --health, CMD starts immediately, and the
member is in the group only while the health check passes. Each check must finish within the --every
interval or ten seconds, whichever is longer.

Exit codes:
  75  the ID is already in use and --unique was given`,
		Example: `  zooctl group join /services/web web1 --data 10.0.0.7:8080 -- ./server
  zooctl group join /services/web --health 'curl -fs localhost' -- ./server
  # Stay a member for the rest of this script.
  zooctl group join /workers "$(hostname)" --pid $$`,
		Annotations: spec.Writes(spec.Znode, spec.Word.Optional(), spec.Program, spec.TemporaryWritesOnly),
		RunE: func(cmd *cobra.Command, args []string) error {
			return j.run(a, cmd, args)
		},
	}

	cmd.Flags().StringVar(&j.ID, "id", "", "`ID`: the member's name, as an alternative to the ID argument")
	cmd.Flags().StringVar(&j.data, "data", "", "`VALUE`: data to publish with the membership, such as an address")
	cmd.Flags().BoolVar(&j.Unique, "unique", false, "fail instead of waiting if the ID is already in use")
	cmd.Flags().StringVar(&j.healthCommand, "health", "", "`CMD`: a shell command to run as the health check")
	j.holdFor.Flag(cmd)
	j.Every = defaultHealthInterval
	cmd.Flags().Var((*cli.Duration)(&j.Every), "every", "`TIME`: how often to run the health check")
	spec.AliasFlag(cmd.Flags(), "every", "interval")
	a.Processes.RunFlags(cmd, runner.SurvivorsWarn)

	return cmd
}

// run validates the command line, and joins the group in this process or in the background.
func (j *joinFlags) run(a *cli.App, cmd *cobra.Command, args []string) error {
	args, argv, err := cli.CutAtDash(cmd, args)
	if err == nil {
		err = cli.Between(1, 2)(cmd, args)
	}
	if err != nil {
		return err
	}

	j.path = a.Shell.Path(args[0])
	switch byFlag := cmd.Flags().Changed("id"); {
	case byFlag && len(args) == 2:
		return cli.UsageErrorf(cmd, "the member ID is specified twice: use either the ID argument or --id")
	case len(args) == 2:
		j.ID = args[1]
	case !byFlag:
		j.ID = recipes.Who()
	}

	if err := cli.CheckName(cmd, "ID", j.ID, func(string) {}); err != nil {
		return err
	}
	if j.Every <= 0 {
		return cli.UsageErrorf(cmd, "--every must be greater than 0")
	}

	if !cmd.Flags().Changed("pid") {
		return j.join(cmd.Context(), a, cmd, argv, func() { sdnotify.Ready("member of " + j.path) })
	}

	if len(argv) > 0 {
		return cli.UsageErrorf(cmd, "--pid and a command cannot be used together")
	}
	return a.Processes.InBackground(cmd, j.holdFor, []string{j.path, j.ID}, func(ctx context.Context, held func()) error {
		// A health check needs the script's working directory and descriptors.
		if j.healthCommand == "" {
			subprocess.Detach()
		}
		ctx, stop := subprocess.UntilKilled(ctx)
		defer stop()
		return j.join(ctx, a, cmd, nil, held)
	})
}

// defaultHealthInterval is the default interval between health checks, and their minimum timeout.
const defaultHealthInterval = 10 * time.Second

// joinFlags holds the flags of 'group join'.
type joinFlags struct {
	members.Member
	path, data, healthCommand string
	holdFor                   cli.HoldFor
}

// join keeps the member in the group until its command exits or ctx is cancelled. It calls joined after every
// successful join.
func (j *joinFlags) join(ctx context.Context, a *cli.App, cmd *cobra.Command, argv []string, joined func()) error {
	t, err := a.Sessions.Target(ctx)
	if err != nil {
		return err
	}

	run := a.Processes.ChildCommand(t, argv)
	j.Data = []byte(j.data)
	j.OnMessage = a.IO.Notice
	j.Joined = func(*ops.Conn) { joined() }
	if j.healthCommand != "" {
		j.Health = membership.HealthCheck(j.healthCommand, run.Env, run.NoGuard, max(j.Every, defaultHealthInterval))
	}

	m := membership.Membership{Member: j.Member, Path: j.path, Sessions: &a.Sessions.Keep(ctx, true).Loop, OnSession: a.Processes.StartGuard}
	if len(argv) == 0 {
		return a.Processes.ChildResult(ctx, cmd, j.path, runner.Outcome{}, m.Maintain(ctx))
	}
	out, err := m.Run(ctx, run)
	return a.Processes.ChildResult(ctx, cmd, j.path, out, err)
}
