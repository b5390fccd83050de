package admin

import (
	"time"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/cmd/render"
)

// contextCheckResult is the result of context check.
type contextCheckResult struct {
	Context string `json:"context"`
	Server  string `json:"server"`
	Took    string `json:"took"`
}

func newContextCheck(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:     "check [NAME…]",
		Aliases: []string{"test"},
		Short:   "Test the connection settings of contexts",
		Long: `Test the connection settings of the given contexts, or of the current context.

zooctl connects with each context's TLS settings and credentials, reads the root znode of the
chroot, and prints which server responded. If several contexts fail, the most serious failure
determines the exit code.`,
		Example: `  zooctl context check
  zooctl context check dev prod`,
		Annotations:       spec.Reads(spec.Word.ZeroOrMore(), spec.ExitCodes(exit.BadData)),
		ValidArgsFunction: a.CompleteContexts,
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) == 0 {
				name, err := currentContextName(a)
				if err != nil {
					return err
				}
				if name == "" {
					return cli.UsageErrorf(cmd, "no context (saved connection) is selected: specify a context name as the argument")
				}
				args = []string{name}
			}
			var rows []contextCheckResult
			var codes []int
			for _, name := range args {
				began := time.Now()
				server, err := a.CheckContext(cmd, name)
				if err != nil {
					if len(args) > 1 && cmd.Context().Err() == nil { // the error names the servers, but not the context
						a.Notice("context " + name + " failed the check")
					}
					codes = append(codes, a.Report(cmd.Context(), err))
					continue
				}
				rows = append(rows, contextCheckResult{name, server, time.Since(began).Round(time.Millisecond).String()})
			}
			if err := a.Print(render.Table[contextCheckResult]{Rows: render.Rows(rows), Columns: []render.Column[contextCheckResult]{
				{Name: "context", Cell: func(c contextCheckResult) any { return c.Context }},
				{Name: "server", Cell: func(c contextCheckResult) any { return c.Server }},
				{Name: "took", Cell: func(c contextCheckResult) any { return c.Took }},
			}}); err != nil {
				return err
			}
			return cli.Exit(cli.Worst(codes))
		},
	}
}
