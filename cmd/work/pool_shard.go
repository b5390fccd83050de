package work

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/spec"
	"github.com/zooctl/zooctl/internal/sdnotify"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/shard"
)

func newPoolShard(a *cli.App) *cobra.Command {
	var opts shard.Options
	cmd := &cobra.Command{
		Use:   "shard PATH KEY… -- CMD [ARG…]",
		Short: "Divide fixed keys among several machines",
		Long: `Shard divides keys, such as the partitions of a table, among all processes that run it with the
same PATH and keys. For each key that belongs to this process it runs CMD, with the key in
ZOOCTL_KEY, and restarts it if it ends.

When a process joins or leaves, few other keys move. Shard then ends CMD for each key that moves,
and the next process starts its CMD after that: each key has a lock, and ZOOCTL_FENCE contains its
fencing token. No process has more than 1.25 times the average number of keys, rounded up, and
none is without keys while another has two. The division depends on the names of the processes:
with --name, a process that is restarted gets the same keys again.`,
		Example: `  zooctl pool shard /tenants acme globex initech -- ./sync-tenant.sh
  zooctl pool shard /parts $(seq 0 63) --name "$(hostname)" -- sh -c './consume "$ZOOCTL_KEY"'`,
		Annotations: spec.Writes(spec.Znode, spec.Word.OneOrMore(), spec.Program),
		RunE: func(cmd *cobra.Command, args []string) error {
			args, argv, err := cli.CutAtDash(cmd, args)
			switch {
			case err != nil:
				return err
			case argv == nil || len(args) < 2:
				return cli.UsageErrorf(cmd, "want PATH KEY… -- CMD [ARG…]")
			case cmd.Flags().Changed("name"):
				if err := cli.CheckName(cmd, "--name", opts.Name, func(string) {}); err != nil {
					return err
				}
			}
			path := a.Path(args[0])
			return poolFailure(cmd, path, poolShard(a, cmd, path, args[1:], opts, argv))
		},
	}
	cmd.Flags().StringVar(&opts.Name, "name", "", "`NAME` of this process; the default is the host and the process id")
	a.RunFlags(cmd)
	return cmd
}

// poolShard looks after keys until a signal ends it.
func poolShard(a *cli.App, cmd *cobra.Command, path string, keys []string, opts shard.Options, argv []string) error {
	run, err := parallelCommand(a, cmd, argv)
	if err != nil {
		return err
	}
	opts.OnMessage = a.Notice
	opts.Do = shard.Command(run)
	a.KeepTrying()
	err = a.WithSession(cmd.Context(), func(conn *ops.Conn) error {
		sdnotify.Ready("sharing the keys of " + path)
		return shard.Join(cmd.Context(), conn, path, keys, opts)
	})
	if cmd.Context().Err() != nil {
		return context.Cause(cmd.Context())
	}
	return err
}
