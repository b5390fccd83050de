package work

import (
	"cmp"
	"context"
	"encoding/json"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/pool"
)

// poolInitFlags holds the flags of 'pool init'.
type poolInitFlags struct {
	settings pool.Settings
}

func newPoolInit(a *cli.App) *cobra.Command {
	var f poolInitFlags
	cmd := &cobra.Command{
		Use:        "init PATH",
		SuggestFor: []string{"create"},
		Short:      "Create a pool, or change its settings",
		Long: `Create a pool with custom settings, or change the settings of an existing pool.

Settings that you do not specify are unchanged. Existing tasks keep their attempt limit. A new
--keep applies to the tasks that start afterwards.`,
		Example: `  zooctl pool init /jobs --tries 3
  zooctl pool init /reports --keep 65536`,
		Annotations: spec.Writes(spec.Znode),
		RunE: func(cmd *cobra.Command, args []string) error {
			return f.run(a, cmd, args)
		},
	}

	cmd.Flags().IntVar(&f.settings.Tries, "tries", pool.DefaultTries, "attempt each task up to `N` times before marking it dead (permanently failed)")
	cmd.Flags().Var(spec.Size(&f.settings.Output, pool.DefaultOutput), "keep", "keep the last `BYTES` of each task's output, such as 64k")

	return cmd
}

// run creates the pool or changes its settings.
func (f *poolInitFlags) run(a *cli.App, cmd *cobra.Command, args []string) error {
	if f.settings.Tries < 1 {
		return cli.UsageErrorf(cmd, "--tries must be at least 1")
	}
	if f.settings.Output < 1 || f.settings.Output > pool.MaxOutput {
		return cli.UsageErrorf(cmd, "--keep must be between 1 and %d bytes of output per task", pool.MaxOutput)
	}

	path := a.Shell.Path(args[0])
	given := f.settings
	if !cmd.Flags().Changed("tries") {
		given.Tries = 0
	}
	if !cmd.Flags().Changed("keep") {
		given.Output = 0
	}

	return runPoolOp(a, cmd, path, func(ctx context.Context, conn *ops.Conn) error {
		if err := pool.Init(ctx, conn, path, given); err != nil {
			return err
		}

		// Read the settings back, so that the result includes those that were not specified.
		data, _, err := conn.Get(ctx, path)
		if err := cmp.Or(err, json.Unmarshal(data, &f.settings)); err != nil {
			return err
		}
		return a.IO.Print(render.Silent{Value: struct {
			Path string `json:"path"`
			pool.Settings
		}{path, f.settings}})
	})
}
