package cluster

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cluster/internal/control"
	"github.com/zooctl/zooctl/cmd/internal/cluster/internal/trace"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/locationflags"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/data/seed"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/localcluster"
)

func newClusterControl(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:   "control",
		Short: "Let a test framework control ensembles over JSON lines",
		Long: `Let a test framework start ensembles and inject faults, using JSON lines on stdin and
stdout.

The pytest and JUnit plugins run this command. Each test gets its own chroot and proxy. When stdin
is closed or a signal arrives, zooctl removes all servers and their files.

The first output line contains the protocol version. Each request has "id" and "op" fields, and
receives one reply with the same "id". You can keep sending requests after an "error" reply. The
operations are:

` + control.Synopsis + `

docs/reference/control-protocol.md describes their replies.`,
		Example: `  echo '{"id":1,"op":"up","size":3}' | zooctl cluster control
  printf '%s\n' '{"id":1,"op":"up"}' '{"id":2,"op":"open","ensemble":1}' | zooctl cluster control`,
		Annotations: spec.LocalCluster(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			if a.Line.Ensemble.Count() > 0 {
				return cli.UsageErrorf(cmd, "this command starts its own ensembles and cannot be used with --servers, --cluster or --context")
			}

			seeds := locationflags.Env(a.Nested(cli.Streams{In: cli.NoInput, Out: a.IO.Err, Err: a.IO.Err}), cmd)
			out := a.IO.Out
			if a.IO.Terminal {
				out = render.JSONWriter(out)
			}

			return control.Serve(cmd.Context(), a.IO.Input(), out, control.Options{
				Getenv:    a.Shell.Getenv,
				Records:   trace.JSON,
				Variables: append([]string{"ZOOCTL_SERVERS"}, connectionStringEnvVars...),
				OpenSeed: func(ctx context.Context, location string, clusterSpec *localcluster.Spec) (*seed.Seed, error) {
					return seed.Open(ctx, seeds, location, clusterSpec)
				},
			})
		},
	}
}
