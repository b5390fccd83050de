package coord

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
)

func newSemaphoreGive(a *cli.App) *cobra.Command {
	var p namedPermit

	cmd := &cobra.Command{
		Use:        "give PATH --id ID",
		SuggestFor: []string{"release"},
		Short:      "Release a permit acquired with 'semaphore take'",
		Long: `Release the permit that 'semaphore take' assigned to an ID.

If the ID holds no permit, zooctl prints a notice and succeeds. The command is idempotent, so a
machine can run it at every boot.`,
		Example: `  zooctl semaphore give /reboots --id "$(hostname)"
  zooctl semaphore give /reboots --id web1 -o json`,
		Annotations: spec.ReleasesWaiters(spec.Writes(spec.Znode, spec.CreatesNothing)),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := p.validateID(cmd); err != nil {
				return err
			}

			p.Path = a.Shell.Path(args[0])
			return a.Sessions.Do(cmd, func(ctx context.Context, conn *ops.Conn) (err error) {
				if p.Changed, err = recipes.GivePermit(ctx, conn, p.Path, p.ID); err != nil {
					return err
				}
				if !p.Changed {
					a.IO.Notice(p.ID + " has no permit from 'semaphore take' for the semaphore " + p.Path) // not advice: it names the kind of permit
				}
				return a.IO.Print(render.Silent{Value: p})
			})
		},
	}

	p.addFlags(cmd)

	return cmd
}
