package repl

import (
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/internal/text/hints"
)

const listJobs hints.Hint = "run `jobs` to list the running jobs"

func newKill(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:   "kill %N…",
		Short: "Stop background commands",
		Long:  `Stop background commands and wait for them to exit. Specify the job numbers shown by 'jobs'.`,
		Example: `  kill %1
  kill %2 %3`,
		GroupID:     cli.GroupShell,
		Annotations: spec.Local(spec.Word.OneOrMore(), spec.ShellOnly, spec.ExitCodes(exit.NotFound)),
		ValidArgsFunction: func(_ *cobra.Command, _ []string, word string) (jobs []string, _ cobra.ShellCompDirective) {
			for _, j := range a.Shell.Jobs.List() {
				if name := "%" + strconv.Itoa(j.Number); strings.HasPrefix(name, word) {
					jobs = append(jobs, cobra.CompletionWithDesc(name, j.Line))
				}
			}
			return jobs, cobra.ShellCompDirectiveNoFileComp
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			running := a.Shell.Jobs.List()
			var chosen []*cli.Job
			for _, arg := range args {
				n, err := strconv.Atoi(strings.TrimPrefix(arg, "%"))
				if err != nil {
					return cli.UsageErrorf(cmd, "%q is not a job number such as %%1", arg)
				}
				i := slices.IndexFunc(running, func(j *cli.Job) bool { return j.Number == n })
				if i < 0 {
					return &cli.Failure{Op: cli.CommandName(cmd), Path: arg, Err: cli.ErrNoJob, Hint: listJobs.With()}
				}
				chosen = append(chosen, running[i])
			}

			a.Shell.Jobs.End(chosen)
			return nil
		},
	}
}
