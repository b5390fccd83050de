package cluster

import (
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/ensemble/target"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/localcluster"
	"github.com/zooctl/zooctl/ops"
)

func newServerStatus(a *cli.App) *cobra.Command {
	var o localcluster.ServeOptions
	cmd := &cobra.Command{
		Use:   "status --config FILE",
		Short: "Show the role of the server that a zoo.cfg describes",
		Long: `Print the role of the server that a zoo.cfg describes, in the same format as 'zkServer.sh
status'.

Exit codes:
  1   the server is unreachable or is not serving clients`,
		Example: `  zooctl server status --config zoo.cfg
  zooctl server status --config zoo.cfg -o json`,
		Annotations: spec.Local(spec.ExitCodes(exit.No, exit.BadData, exit.NotFound)),
		RunE: func(cmd *cobra.Command, _ []string) error {
			if o.Config == "" {
				return cli.UsageErrorf(cmd, "--config is missing: expected the path of a zoo.cfg")
			}

			var err error
			if o.Properties, err = jvmSystemProperties(a); err != nil {
				return &cli.Failure{Op: cli.CommandName(cmd), Err: err}
			}
			java := target.Credentials{Getenv: a.Shell.Getenv, Notice: a.IO.Notice}
			o.ClientTLS = func() (*ops.TLS, error) { return java.JavaTLS("", nil) }

			ctx, cancel := a.Sessions.WithTimeout(cmd.Context())
			defer cancel()
			r, err := localcluster.ServerStatus(ctx, o)
			if errors.Is(err, localcluster.ErrNotRunning) || (err == nil && r.Mode == "") {
				fmt.Fprintf(a.IO.Err, "the server at %s cannot be reached, or serves no clients\n", render.Escape(r.Address))
				return cli.Exit(exit.No)
			}
			if errors.Is(err, ops.ErrCertificate) {
				return &cli.Failure{Op: cli.CommandName(cmd), Err: err, Hint: "use -D flags in CLIENT_JVMFLAGS to enable TLS and set the client's key store and trust store"}
			}
			if err != nil {
				return &cli.Failure{Op: cli.CommandName(cmd), Err: err}
			}

			return a.IO.Print(render.Text{Value: r, Text: fmt.Sprintf("Client port found: %d. Client address: %s. Client SSL: %t.\nMode: %s", r.Port, r.Host, r.Secure, r.Mode)})
		},
	}

	spec.FileVar(cmd.Flags(), &o.Config, "config", "", "read the configuration from `FILE`")
	cmd.Flags().IntVar(&o.ID, "myid", 0, "query server ID `N` instead of the ID in the myid file")

	return cmd
}
