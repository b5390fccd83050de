package coord

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/spec"
	"github.com/zooctl/zooctl/internal/sdnotify"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
	members "github.com/zooctl/zooctl/recipes/group"
	"github.com/zooctl/zooctl/recipes/runner"
)

func newGroupJoin(a *cli.App) *cobra.Command {
	var j joinFlags
	cmd := &cobra.Command{
		Use:   "join PATH [ID] [--data VALUE] [--health CMD] [--pid P | -- CMD [ARG…]]",
		Short: "Join a group",
		Long: `Join adds the member ID to the group at PATH. The member leaves when CMD has ended, or,
without CMD, at a signal. ID is HOST:PID unless given. The exit status is that of CMD. With
--pid, join returns when the member has joined, and the member leaves when the process P has
ended: --pid $$ is for the rest of a script.

If there is a member with that ID already, as there is for a while after a crash, join
waits until it has gone; with --unique it exits with 75. A member whose znode is deleted, or
whose session is lost, joins again by itself, and CMD continues meanwhile: a group is a list and
no lock.

With --health, a shell runs that line every --every. The member is in the group only while the
line succeeds, and does not take longer than that time, or ten seconds. CMD starts at once then,
and the member joins when CMD is healthy. Without --health, CMD starts when the member has
joined.`,
		Example: `  zooctl group join /services/web web1 --data 10.0.0.7:8080 -- ./server
  zooctl group join /workers "$HOSTNAME" --pid $$
  zooctl group join /services/web --health 'curl -fsS localhost:8080/health' -- ./server`,
		Annotations: spec.Writes(spec.Znode, spec.Word.Optional(), spec.Program, spec.OnlyHolds),
		RunE: func(cmd *cobra.Command, args []string) error {
			args, argv, err := cli.CutAtDash(cmd, args)
			if err == nil {
				err = cli.Between(1, 2)(cmd, args)
			}
			if err != nil {
				return err
			}
			j.ID, j.path = recipes.Who(), a.Path(args[0])
			if len(args) == 2 {
				j.ID = args[1]
			}
			if err := cli.CheckName(cmd, "ID", j.ID, func(string) {}); err != nil {
				return err
			}
			if !cmd.Flags().Changed("pid") {
				return groupJoin(a, cmd, &j, argv)
			}
			if len(argv) > 0 {
				return cli.UsageErrorf(cmd, "--pid and a command exclude each other")
			}
			return a.InBackground(cmd, j.script, []string{j.path, j.ID}, func(ctx context.Context, held func()) error {
				return joinGroup(ctx, a, cmd, &j, nil, func(*ops.Conn) { held() })
			})
		},
	}
	cmd.Flags().StringVar(&j.data, "data", "", "data of the member, for example its address: `VALUE`")
	cmd.Flags().BoolVar(&j.Unique, "unique", false, "exit with 75 if there is a member with that ID")
	cmd.Flags().StringVar(&j.health, "health", "", "be in the group only while `CMD`, a line for sh, succeeds")
	j.script.Flag(cmd)
	j.Every = defaultHealthInterval
	cmd.Flags().Var((*cli.Duration)(&j.Every), "every", "how often to run the line of --health: `TIME`")
	a.RunFlags(cmd)
	return cmd
}

// defaultHealthInterval is the time between two health checks, and the least that one may take.
const defaultHealthInterval = 10 * time.Second

// joinFlags holds the flags of a line that joins a group.
type joinFlags struct {
	members.Member
	path, data, health string
	script             cli.HoldFor
}

// joinGroup keeps the member in the group until ctx ends. opened, which may be nil, gets each
// session before the member joins with it, joined after that.
func joinGroup(ctx context.Context, a *cli.App, cmd *cobra.Command, j *joinFlags, opened, joined func(*ops.Conn)) error {
	if j.Every <= 0 {
		return cli.UsageErrorf(cmd, "--every must be above 0")
	}
	if j.health != "" {
		t, err := a.Target(ctx)
		if err != nil {
			return err
		}
		j.Health = healthy(a, t, j.health, max(j.Every, defaultHealthInterval))
	}
	j.Data, j.Tell = []byte(j.data), a.Notice
	j.Joined = func(conn *ops.Conn) {
		if !a.Shell.Background { // there the script is the service
			sdnotify.Ready("member of " + j.path)
		}
		if joined != nil {
			joined(conn)
		}
	}
	a.KeepTrying()
	err := a.WithSession(ctx, func(conn *ops.Conn) error {
		a.StartGuard(conn)
		if opened != nil {
			opened(conn)
		}
		return j.Stay(ctx, conn, j.path)
	})
	return a.ChildResult(ctx, cmd, j.path, runner.Outcome{}, err)
}

// errNotJoined ends a command whose member cannot join.
var errNotJoined = errors.New("the member cannot join")

func groupJoin(a *cli.App, cmd *cobra.Command, j *joinFlags, argv []string) error {
	ctx := cmd.Context()
	t, err := a.Target(ctx)
	if err != nil {
		return err
	}
	run := a.ChildCommand(t, argv)
	if len(argv) == 0 {
		return joinGroup(ctx, a, cmd, j, nil, nil)
	}
	if err := run.Check(); err != nil {
		return a.ChildResult(ctx, cmd, j.path, runner.Outcome{}, err)
	}
	sessions := make(chan *ops.Conn, 1)
	start := func(c *ops.Conn) {
		select {
		case sessions <- c:
		default: // the command runs already
		}
	}
	var member atomic.Bool // it has joined once
	opened, joined := start, func(*ops.Conn) { member.Store(true) }
	if j.health == "" {
		opened, joined = nil, func(c *ops.Conn) { member.Store(true); start(c) }
	}
	staying, leave := context.WithCancel(ctx)
	defer leave()
	running, end := context.WithCancelCause(ctx)
	defer end(nil)
	stayed := make(chan error, 1)
	go func() { // ends when the member leaves; waited for below
		err := joinGroup(staying, a, cmd, j, opened, joined)
		if !member.Load() {
			end(errNotJoined)
		}
		stayed <- err
	}()
	var session *ops.Conn
	select {
	case err := <-stayed:
		return err
	case session = <-sessions:
	}
	o, err := runner.Run(running, run, members.Presence{Session: session})
	leave()
	why := <-stayed // the error matters only if the member never joined
	if errors.Is(err, errNotJoined) {
		return why
	}
	return a.ChildResult(ctx, cmd, j.path, o, err)
}

// healthy returns a health check that runs a line of the shell.
func healthy(a *cli.App, t *cli.Target, line string, patience time.Duration) func(context.Context) error {
	run := a.ChildCommand(t, []string{"sh", "-c", line})
	run.Stdin = nil
	run.Stdout = nil
	run.Stderr = nil
	run.Tell = nil
	run.Muffle = nil
	run.Notify = nil
	run.Grace = time.Second
	return func(ctx context.Context) error {
		ctx, cancel := context.WithTimeoutCause(ctx, patience, fmt.Errorf("%q took longer than %v", line, patience))
		defer cancel()
		o, err := runner.Run(ctx, run, nil)
		if err == nil && o.Code != 0 {
			err = fmt.Errorf("%q exited with %d", line, o.Code)
		}
		return err
	}
}
