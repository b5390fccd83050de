package admin

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/internal/text/hints"
	"github.com/zooctl/zooctl/localcluster"
)

const listSessions hints.Hint = "run `zooctl sessions` to list the sessions"

// errForeignSession means that the servers do not let one client close the session of another.
var errForeignSession = fmt.Errorf("%w: these servers do not let one client close another client's session", localcluster.ErrNotForEngine)

func newSessionsKill(a *cli.App, p *sourceFlags) *cobra.Command {
	return &cobra.Command{
		Use:   "kill SESSION…",
		Short: "Expire other clients' sessions on embedded servers",
		Long: `Expire other clients' sessions in a local cluster that runs embedded servers.

The sessions' ephemeral znodes are deleted, and the clients see a session expiry. Apache ZooKeeper
does not support this operation, so zooctl tells you which client to stop instead.`,
		Example: `  zooctl sessions
  zooctl sessions kill 0x100001f2b3c0001`,
		Annotations: spec.Writes(spec.Word.OneOrMore()),
		RunE: func(cmd *cobra.Command, args []string) error {
			ids := make([]int64, len(args))
			for i, arg := range args {
				var err error
				if ids[i], err = parseSession(cmd, arg); err != nil {
					return err
				}
			}

			ctx, cancel := a.Sessions.WithTimeout(cmd.Context())
			defer cancel()
			c, err := embeddedCluster(ctx, a)
			if err != nil {
				return cli.ClusterError(ctx, cmd, "", err)
			}

			for _, id := range ids {
				if c == nil {
					return explainForeignSession(ctx, cmd, a, *p, id)
				}
				switch _, err := c.Expire(ctx, id); {
				case errors.Is(err, localcluster.ErrNoSession):
					return noSessionError(cmd, id)
				case err != nil:
					return cli.ClusterError(ctx, cmd, formatSessionID(id), err)
				}
			}

			return a.IO.Print(render.Silent{Value: args})
		},
	}
}

// embeddedCluster returns the local cluster behind the selected ensemble. It returns nil unless the ensemble
// is a local cluster that runs zooctl's embedded server.
func embeddedCluster(ctx context.Context, a *cli.App) (*localcluster.Cluster, error) {
	c := a.Shell.Demo
	if c == nil || a.Line.Ensemble.Count() > 0 {
		cfg, err := a.Sessions.DialConfig(ctx, 0)
		if err != nil {
			return nil, err
		}
		name, err := localcluster.WithServer(cfg.Servers)
		if err != nil || name == "" {
			return nil, err
		}
		if c, err = localcluster.Open(name); err != nil {
			return nil, err
		}
	}

	st, err := c.Status(ctx)
	if err != nil || st.Engine != "embedded" {
		return nil, err
	}
	return c, nil
}

// explainForeignSession returns the error for a session that zooctl cannot close. The error's hint identifies
// the client that the user has to stop.
func explainForeignSession(ctx context.Context, cmd *cobra.Command, a *cli.App, p sourceFlags, id int64) error {
	all, _, err := findSessions(ctx, a, p)
	if err != nil {
		return err
	}

	i := slices.IndexFunc(all, func(s sessionJSON) bool { return s.Session == formatSessionID(id) })
	if i < 0 {
		return noSessionError(cmd, id)
	}

	hint := "stop the client; its ephemeral znodes are deleted when the session expires"
	if all[i].Client != "" {
		hint = "stop the client at " + all[i].Client + ", which is connected to " + all[i].Server + "; its ephemeral znodes are deleted when the session expires"
	}
	return &cli.Failure{Op: cli.CommandName(cmd), Path: formatSessionID(id), Err: errForeignSession, Hint: hint}
}

func noSessionError(cmd *cobra.Command, id int64) error {
	return &cli.Failure{Op: cli.CommandName(cmd), Path: formatSessionID(id), Err: localcluster.ErrNoSession, Hint: listSessions.With()}
}
