package repl

import (
	"path"
	"slices"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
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
		Short: "Remove the watches on a znode",
		Long: `Remove the watches that were set on a znode with -w, addWatch or a background 'watch'
command.

A watch that runs a command is not removed. Use 'kill' to stop it.`,
		Example: `  get -w /app/config; removewatches /app/config
  ls -w /app; removewatches /app -c`,
		GroupID:     cli.GroupShell,
		Annotations: spec.Local(spec.Znode, spec.ShellOnly, spec.ExitCodes(exit.NotFound)),
		RunE: func(cmd *cobra.Command, args []string) error {
			znode := path.Clean(a.Shell.Path(args[0]))
			all = all || !slices.Contains(only[:], true)
			if !a.Shell.Watches.Remove(func(k watches.Key) bool {
				return k.Ensemble == a.Shell.Ensemble && k.Path == znode && (all || only[k.Kind])
			}) {
				return &cli.Failure{Op: cli.CommandName(cmd), Path: znode, Err: errtext.New(cli.ErrNoJob, "no such watch in this session")}
			}
			return nil
		},
	}

	f := cmd.Flags()
	f.BoolVarP(&only[watches.Data], "data", "d", false, "remove data watches, which are set by get -w and stat -w")
	f.BoolVarP(&only[watches.Children], "children", "c", false, "remove child watches, which are set by ls -w")
	f.BoolVarP(&only[watches.Persistent], "persistent", "p", false, "remove persistent, non-recursive watches")
	f.BoolVarP(&only[watches.Recursive], "recursive", "r", false, "remove persistent recursive watches")
	f.BoolVarP(&all, "all", "a", false, "remove all kinds of watches (default)")
	spec.IgnoredFlag(f, "local", "l") // removal is always local

	return foregroundOnly(a, cmd)
}
