package coord

import (
	"context"
	"strings"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/report/waitreason"
	"github.com/zooctl/zooctl/cmd/render"
	"github.com/zooctl/zooctl/internal/text/hints"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
)

const listHolders hints.Hint = "`zooctl semaphore ls {path}` lists the holders"

// namedPermit is the JSON output of 'semaphore take' and 'semaphore give'.
type namedPermit struct {
	Path    string `json:"path"`
	ID      string `json:"id"`
	Changed bool   `json:"changed"`
}

func (p *namedPermit) addFlags(cmd *cobra.Command) {
	cmd.Flags().StringVar(&p.ID, "id", "", "`ID`: the owner of the permit, such as the host name")
}

func (p *namedPermit) validateID(cmd *cobra.Command) error {
	if p.ID == "" || strings.ContainsRune(p.ID, '\n') {
		return cli.UsageErrorf(cmd, "--id ID is required and must not contain a newline")
	}
	return nil
}

func newSemaphoreTake(a *cli.App) *cobra.Command {
	var (
		p       namedPermit
		w       cli.WaitFlag
		request recipes.PermitRequest
		try     bool
	)
	cmd := &cobra.Command{
		Use:        "take PATH --id ID [--permits N] [-n|--try] [-w TIME]",
		SuggestFor: []string{"acquire"},
		Short:      "Take a permit that stays until it is given back",
		Long: `Take a permit that outlasts the process and a reboot, such as for a rolling restart.

The permit belongs to ID and never expires. 'semaphore give' releases it, from any machine. If the
ID already has a permit, zooctl exits with 0 at once. While it waits, it names the holders on
stderr.

Exit codes:
  74  the ID may have a permit: take it again, or give it back
  75  all permits are taken, with --try or after -w`,
		Example: `  zooctl semaphore take /reboots --id "$(hostname)" --permits 2
  zooctl semaphore take /reboots --id web1 -w 1h`,
		Annotations: spec.Writes(spec.Znode),
		RunE: func(cmd *cobra.Command, args []string) error {
			switch err := p.validateID(cmd); {
			case err != nil:
				return err
			case request.Permits < 1 && cmd.Flags().Changed("permits"):
				return cli.UsageErrorf(cmd, "--permits must be at least 1")
			case try && spec.WaitOf(cmd).Given:
				return cli.UsageErrorf(cmd, "--try and --wait cannot be used together")
			}
			p.Path = a.Path(args[0])
			err := a.Await(cmd, w, p.Path, "no permit is free; "+a.Addressed(listHolders.With(p.Path)), func(ctx context.Context, conn *ops.Conn, now bool) (err error) {
				defer waitreason.Report(waitreason.PermitHolders(conn, p.Path), a.Notice)()
				p.Changed, err = request.Take(ctx, conn, p.Path, p.ID, recipes.LockOptions{Try: try || now, Guard: true, OnMessage: a.Notice})
				return err
			})
			if err != nil {
				return err
			}
			return a.Print(render.Silent{Value: p})
		},
	}
	p.addFlags(cmd)
	w.Flag(cmd)
	spec.TryVar(cmd, &try, "every permit is taken")
	cmd.Flags().IntVar(&request.Permits, "permits", 0, "`N`: the number of permits; by default it stays as it is, or is 1 for an unused semaphore")
	return cmd
}
