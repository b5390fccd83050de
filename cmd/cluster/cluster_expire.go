package cluster

import (
	"context"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/localcluster"
)

func newClusterExpire(a *cli.App) *cobra.Command {
	return newSessionCommand(a, &cobra.Command{
		Use:   "expire SESSION|--path EPHEMERAL",
		Short: "Expire a client's session",
		Long: `Expire the session of a client, to test how it recovers.

The session's ephemeral znodes are deleted, as they would be after a session timeout. Run 'sessions'
to list the sessions. This command works only with embedded servers, not with Apache ZooKeeper.`,
		Example: `  zooctl cluster expire 0x100001f2b3c0001
  zooctl cluster expire --path /members/web-1`,
		Annotations: spec.LocalCluster(spec.Word.Optional()),
	}, new(false), (*localcluster.Cluster).Expire)
}

// newSessionCommand sets up cmd to apply act to one client session, or to all sessions if *all is true.
func newSessionCommand(a *cli.App, cmd *cobra.Command, all *bool, act func(c *localcluster.Cluster, ctx context.Context, session int64) (localcluster.Status, error)) *cobra.Command {
	var path string
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		given := len(args)
		for _, is := range []bool{path != "", *all} {
			if is {
				given++
			}
		}
		if given != 1 {
			return cli.UsageErrorf(cmd, "specify either a session ID or one flag that selects sessions, such as --path for the session that owns an ephemeral znode")
		}

		return onUnambiguousCluster(a, cmd, nil, func(ctx context.Context, c *localcluster.Cluster, _ string) error {
			var session int64
			var err error
			switch {
			case path != "":
				session, err = c.OwnerOf(ctx, a.Path(path))
			case !*all:
				var id uint64
				if id, err = strconv.ParseUint(args[0], 0, 64); err != nil || id == 0 {
					return cli.UsageErrorf(cmd, "%q is not a session ID; specify an ID such as 0x100001f2b3c0001", args[0])
				}
				session = int64(id)
			}

			if err == nil {
				_, err = act(c, ctx, session)
			}
			return err
		})
	}

	spec.ZnodeVar(cmd.Flags(), &path, "path", "", "expire the session that owns the ephemeral znode `PATH`")

	return cmd
}
