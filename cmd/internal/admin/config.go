package admin

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/ensemble/watches"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/cmd/internal/report/display"
	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/internal/zk/serverline"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/health"
)

// standaloneError returns the error for a membership command that was run against a standalone server.
func standaloneError(cmd *cobra.Command) error {
	return &cli.Failure{
		Op:   cli.CommandName(cmd),
		Err:  errtext.New(ops.ErrUnsupported, "the server is standalone: it has no other members"),
		Hint: "to form an ensemble, list its servers in zoo.cfg",
	}
}

// memberJSON is the JSON and YAML form of an ensemble member.
type memberJSON struct {
	ID     int64  `json:"id"`
	Role   string `json:"role"`
	Peer   string `json:"peer"`
	Client string `json:"client,omitempty"`
}

// membersJSON is the ensemble's configuration in JSON and YAML.
type membersJSON struct {
	Version string       `json:"version"`
	Servers []memberJSON `json:"servers"`
}

func newConfig(a *cli.App) *cobra.Command {
	var clients, stat, watch bool
	cmd := &cobra.Command{
		Use:        "config",
		Aliases:    []string{"members"},
		SuggestFor: []string{"member", "servers", "peers"},
		Short:      "Show the members of the ensemble",
		Long: `Show the ID, role and addresses of each member of the ensemble.

For the settings of a server, such as tickTime, use 'admin conf'.`,
		Example: `  zooctl config
  zooctl config -o json`,
		GroupID:     cli.GroupHealth,
		Annotations: spec.Reads(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			if watch {
				if err := watchConfig(cmd.Context(), a); err != nil {
					return err
				}
			}

			return a.Sessions.DoApart(cmd.Context(), withoutChroot, func(ctx context.Context, conn *ops.Conn) error {
				text, status, err := conn.EnsembleConfig(ctx)
				if err != nil {
					return err
				}
				m := health.ParseMembers(string(text))
				if m == nil {
					return standaloneError(cmd)
				}

				view := membersView(m)
				if clients {
					version, servers := serverline.ClientAddresses(string(text))
					view = render.Text{Text: version + " " + servers, Value: map[string]string{"version": "0x" + version, "servers": servers}}
				}

				if err := a.IO.Print(view); err != nil || !stat {
					return err
				}
				return a.IO.Print(display.Stat(configPath, status))
			})
		},
	}

	a.Shell.ZkCliFlag(cmd, &clients, "clients", "c")
	a.Shell.ZkCliFlag(cmd, &stat, "stat", "s")
	a.Shell.ZkCliFlag(cmd, &watch, "watch", "w")

	return cmd
}

const configPath = "/zookeeper/config"

// watchConfig sets a one-shot watch so that the shell reports the next membership change. The watch uses a
// separate session without a chroot.
func watchConfig(ctx context.Context, a *cli.App) error {
	ctx, cancel := a.Sessions.WithTimeout(ctx)
	defer cancel()
	conn, err := a.Sessions.Keep(ctx, false).OpenWith(ctx, withoutChroot)
	if err != nil {
		return err
	}
	key := watches.Key{Ensemble: a.Shell.Ensemble, Path: configPath, Kind: watches.Data}

	// The session makes no writes, so an error from closing it is harmless.
	return a.Shell.Watches.Once(ctx, conn, key, a.IO.Output, func() { _ = conn.Close() })
}

// withoutChroot clears the chroot, because /zookeeper/config is only visible from the real root.
func withoutChroot(c *ops.Config) { c.Chroot = "" }

// membersView lists the servers of an ensemble.
func membersView(m *health.Members) render.View {
	all := membersJSON{Version: fmt.Sprintf("0x%x", uint64(m.Version))}
	for _, s := range m.Servers {
		role := "participant"
		if s.Observer {
			role = "observer"
		}
		all.Servers = append(all.Servers, memberJSON{s.ID, role, s.Peer, s.Client})
	}

	return render.Listed[memberJSON]{
		Value: all,
		Rows:  render.Rows(all.Servers),
		Columns: []render.Column[memberJSON]{
			{Name: "id", Cell: func(s memberJSON) any { return s.ID }},
			{Name: "type", Cell: func(s memberJSON) any { return s.Role }},
			{Name: "peer", Cell: func(s memberJSON) any { return s.Peer }},
			{Name: "client", Cell: func(s memberJSON) any { return orDash(s.Client) }},
		},
	}
}
