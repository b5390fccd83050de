package repl

import (
	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/render"
)

func newPrintWatches(a *cli.App) *cobra.Command {
	return foregroundOnly(a, &cobra.Command{
		Use:   "printwatches [on|off]",
		Short: "Show or hide watch events",
		Long: `Show or hide events from background watches. Without an argument, print the current setting.

Events that occur while printing is off are not shown later.`,
		Example: `  printwatches off
  printwatches`,
		GroupID:     cli.GroupShell,
		Annotations: spec.Local(spec.Word.Optional(), spec.ShellOnly),
		ValidArgs:   []string{"on", "off"},
		RunE: func(cmd *cobra.Command, args []string) error {
			muted := &a.Shell.Watches.Muted
			switch {
			case len(args) == 0 && muted.Load():
				return a.IO.Print(render.Text{Text: "printwatches is off", Value: map[string]bool{"on": false}})
			case len(args) == 0:
				return a.IO.Print(render.Text{Text: "printwatches is on", Value: map[string]bool{"on": true}})
			case args[0] != "on" && args[0] != "off":
				return cli.UsageErrorf(cmd, "expected on or off, got %q", args[0])
			}

			muted.Store(args[0] == "off")
			return nil
		},
	})
}
