package repl

import (
	"path"
	"slices"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/ensemble/watches"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/internal/text/errtext"
)

func newRemoveWatches(a *cli.App) *cobra.Command {
	var only [watches.Recursive + 1]bool // the kinds selected by flags, indexed by watches.Kind
	var all bool
	cmd := &cobra.Command{
		Use:   "removewatches PATH",
		Short: "End the watches of a znode",
		Long: `End the watches of a znode: those of -w and addWatch, and 'watch' in the background.

A watch that runs a command stays; 'kill' ends it.`,
		Example: `  get -w /app/config; removewatches /app/config
  ls -w /app; removewatches /app -c`,
		GroupID:     cli.GroupShell,
		Annotations: spec.Local(spec.Znode, spec.ShellOnly, spec.Exits(exit.NotFound)),
		RunE: func(cmd *cobra.Command, args []string) error {
			znode := path.Clean(a.Path(args[0]))
			all = all || !slices.Contains(only[:], true)
			if !a.Shell.Watches.Remove(func(k watches.Key) bool {
				return k.Ensemble == a.Shell.Ensemble && k.Path == znode && (all || only[k.Kind])
			}) {
				return &cli.Failure{Op: cli.CommandName(cmd), Path: znode, Err: errtext.New(cli.ErrNoJob, "no such watch")}
			}
			return nil
		},
	}
	f := cmd.Flags()
	f.BoolVarP(&only[watches.Data], "data", "d", false, "those of get -w and stat -w")
	f.BoolVarP(&only[watches.Children], "children", "c", false, "those of ls -w")
	f.BoolVarP(&only[watches.Persistent], "persistent", "p", false, "the lasting ones of the znode alone")
	f.BoolVarP(&only[watches.Recursive], "recursive", "r", false, "the lasting ones of its subtree")
	f.BoolVarP(&all, "all", "a", false, "all kinds, as without a flag")
	spec.IgnoredFlag(f, "local", "l") // removal is always local
	return foregroundOnly(a, cmd)
}
