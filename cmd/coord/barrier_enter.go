package coord

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/spec"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/barrier"
)

// meetingFlags say how many processes meet, and where.
type meetingFlags struct {
	n     int
	round string
	id    string
}

func (c *meetingFlags) flag(cmd *cobra.Command) {
	cmd.Flags().IntVarP(&c.n, "members", "n", 0, "the number of processes that meet: `N`")
	cmd.Flags().StringVar(&c.round, "round", "", "meet at `NAME` below PATH, for this round only")
	cmd.Flags().StringVar(&c.id, "id", "", "count once with other processes that have this `ID`, as after a restart")
}

// place returns the path at which the members meet.
func (c *meetingFlags) place(cmd *cobra.Command, path string) (string, error) {
	if c.n < 1 {
		return "", cli.UsageErrorf(cmd, "-n N is missing, the number of processes that meet")
	}
	if c.id == "" && cmd.Flags().Changed("id") {
		return "", cli.UsageErrorf(cmd, "--id is empty")
	}
	if !cmd.Flags().Changed("round") {
		return path, nil
	}
	return path, cli.CheckName(cmd, "--round", c.round, func(name string) { path = ops.Join(path, name) })
}

func newBarrierEnter(a *cli.App) *cobra.Command {
	var w cli.WaitFlag
	var meet meetingFlags
	cmd := &cobra.Command{
		Use:   "enter PATH -n N [-w TIME]",
		Short: "Wait until N processes have arrived",
		Long: `Enter returns when N processes have arrived at PATH. They continue together, in the order of their
arrival, and the next N can meet there at once, so one path serves for all phases of a job.
Further processes wait for the next N.

With -w it waits that long and then exits with 75. A process that gives up, or dies, does not
count. It exits with 65 if other processes there wait for another N. It keeps waiting if the
servers are down, or its session is lost.

A process that is killed together with its guard, as in a container, counts until its session
expires. Give each member its own --id, so that a restarted one takes the place of the dead one.

To meet members of Curator's DistributedDoubleBarrier or kazoo's DoubleBarrier, use
'barrier run'.`,
		Example: `  zooctl barrier enter /job/phase -n 8
  for part in map sort reduce; do ./$part.sh && zooctl barrier enter /job/phase -n 8 -w 1h || exit; done`,
		Annotations: spec.Writes(spec.Znode),
		RunE: func(cmd *cobra.Command, args []string) error {
			path, err := meet.place(cmd, a.Path(args[0]))
			if err != nil {
				return err
			}
			m := barrier.NewMeeting(path, meet.n)
			m.ID = meet.id
			return a.Await(cmd, w, path, notOpenedError(meet.n), func(ctx context.Context, conn *ops.Conn, _ bool) error {
				a.StartGuard(conn)
				return m.Join(spec.WaitOf(cmd).Context(ctx, recipes.ErrBusy), conn)
			})
		},
	}
	w.Flag(cmd)
	meet.flag(cmd)
	return cmd
}
