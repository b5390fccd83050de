package coord

import (
	"context"
	"strings"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/cmd/internal/report/waitreason"
	"github.com/zooctl/zooctl/internal/text/hints"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
)

const listHolders hints.Hint = "run `zooctl semaphore ls {path}` to list the holders"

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
		Short:      "Acquire a permit that is held until explicitly released",
		Long: `Acquire a permit that survives process exits and reboots, for example during a rolling
restart.

The permit belongs to ID and never expires. Release it from any machine with 'semaphore give'. If
the ID already holds a permit, the command succeeds immediately. While waiting, zooctl lists the
current holders on stderr.

Exit codes:
  74  the outcome is unknown; run 'semaphore take' again, or run 'semaphore give'
  75  no permit is free (with --try), or the -w timeout expired`,
		Example: `  zooctl semaphore take /reboots --id "$(hostname)" --permits 2 -w 1h
  zooctl semaphore take /reboots --id web1 --try`,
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

			p.Path = a.Shell.Path(args[0])
			err := a.Sessions.Await(cmd, w, p.Path, "no permit is free; "+a.IO.Addressed(listHolders.With(p.Path)), func(ctx context.Context, conn *ops.Conn, now bool) (err error) {
				defer waitreason.Report(waitreason.PermitHolders(conn, p.Path), a.IO.Notice)()
				opts := recipes.LockOptions{Try: try || now, Guard: true, KeepParents: true, OnMessage: a.IO.Notice}
				p.Changed, err = request.Take(ctx, conn, p.Path, p.ID, opts)
				return err
			})
			if err != nil {
				return err
			}

			return a.IO.Print(render.Silent{Value: p})
		},
	}

	p.addFlags(cmd)
	w.Flag(cmd)
	spec.TryVar(cmd, &try, "every permit is taken")
	cmd.Flags().IntVar(&request.Permits, "permits", 0, "`N`: the total number of permits (default: the current number, or 1 for an unused semaphore)")

	return cmd
}
