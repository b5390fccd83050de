package admin

import (
	"strings"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/config"
	"github.com/zooctl/zooctl/cmd/internal/ensemble/target"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
)

// listedContext is the JSON and YAML form of a 'context ls' row.
type listedContext struct {
	Name string `json:"name"`
	Used bool   `json:"used"`
	contextJSON
}

func newContextLs(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:     "ls",
		Aliases: []string{"list"},
		Short:   "List the contexts",
		Long: `List the stored contexts. An asterisk marks the current context.

If an environment variable overrides that context, zooctl says so on stderr.`,
		Example: `  zooctl context ls
  zooctl context ls -o json`,
		Annotations: spec.Local(spec.ExitCodes(exit.BadData), spec.IfEmpty("no contexts")),
		RunE: func(*cobra.Command, []string) error {
			names, all, err := a.Shell.Dirs().Contexts()
			if err != nil {
				return err
			}

			used, err := currentContextName(a)
			if err != nil {
				return err
			}
			if used != "" {
				reportOverride(a, used)
			}

			rows := make([]listedContext, len(names))
			for i, name := range names {
				rows[i] = listedContext{name, name == used, newContextJSON(all[name])}
			}

			return a.IO.Print(render.Table[listedContext]{
				Rows: render.Rows(rows),
				Columns: []render.Column[listedContext]{
					{Name: "name", Cell: func(c listedContext) any { return c.Name }},
					{
						Name: "used",
						Cell: func(c listedContext) any {
							if c.Used {
								return "*"
							}
							return "-"
						},
					},
					{Name: "servers", Cell: func(c listedContext) any { return formatServers(all[c.Name]) }},
					{Name: "options", Cell: func(c listedContext) any { return formatContextOptions(all[c.Name]) }},
				},
			})
		},
	}
}

// formatContextOptions lists the options enabled in a context, such as "tls,read-only".
func formatContextOptions(c config.Context) string {
	var words []string
	for _, o := range []struct {
		word string
		is   bool
	}{{"tls", target.UsesTLS(c.TLS)}, {"auth", len(c.Auth) > 0}, {"read-only", c.ReadOnly}, {"protected", c.Protected}} {
		if o.is {
			words = append(words, o.word)
		}
	}
	return orDash(strings.Join(words, ","))
}
