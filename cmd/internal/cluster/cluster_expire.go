package cluster

import (
	"context"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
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

// sessionFlags holds the flags that select the client sessions for 'cluster expire' and 'cluster disconnect'.
type sessionFlags struct {
	path string
	all  *bool // the caller of newSessionCommand registers --all, if the command has it
}

// sessionAction acts on a client session. Session 0 stands for all sessions.
type sessionAction func(c *localcluster.Cluster, ctx context.Context, session int64) (localcluster.Status, error)

// newSessionCommand sets up cmd to apply act to one client session, or to all sessions if *all is true.
func newSessionCommand(a *cli.App, cmd *cobra.Command, all *bool, act sessionAction) *cobra.Command {
	f := sessionFlags{all: all}
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		return f.run(a, cmd, args, act)
	}

	spec.ZnodeVar(cmd.Flags(), &f.path, "path", "", "expire the session that owns the ephemeral znode `PATH`")

	return cmd
}

// run applies act to the sessions that args or the flags select.
func (f *sessionFlags) run(a *cli.App, cmd *cobra.Command, args []string, act sessionAction) error {
	given := len(args)
	for _, is := range []bool{f.path != "", *f.all} {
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
		case f.path != "":
			if session, err = c.OwnerOf(ctx, a.Shell.Path(f.path)); err != nil {
				return err
			}
		case !*f.all:
			id, err := strconv.ParseUint(args[0], 0, 64)
			if err != nil || id == 0 {
				return cli.UsageErrorf(cmd, "%q is not a session ID; specify an ID such as 0x100001f2b3c0001", args[0])
			}
			session = int64(id)
		}

		_, err = act(c, ctx, session)
		return err
	})
}
