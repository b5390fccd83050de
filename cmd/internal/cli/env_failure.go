package cli

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/ensemble/target"
	"github.com/zooctl/zooctl/cmd/internal/render"
)

// printEnvFailureScript prints shell code that exits the calling script when a command with '-o env' fails. An
// eval of empty output succeeds, so the script would otherwise continue against the previous ensemble. An
// interactive shell does not exit; it is pointed at a nonexistent cluster instead.
//
// The text format never exits, because a script may go on to start the cluster. It selects the requested cluster
// by name, so that commands fail until that cluster runs.
func (r *Reporter) printEnvFailureScript(cmd *cobra.Command, status int) {
	isText := slices.ContainsFunc([]string{"text", "table", "wide"}, r.wantsFormat)
	if status != 0 && spec.Has(cmd, spec.ExportsCluster) && isText && (cmd.Flags().NArg() > 0 || cmd.Flags().Changed("cluster")) {
		// An empty name would select the default cluster.
		name := cmp.Or(cmd.Flags().Arg(0), r.line.Ensemble.Cluster, "failed-to-start")
		fmt.Fprintf(r.io.Out, "%s; false\n", target.RequestCluster(r.shell.Getenv, name))
	}
	if status == 0 || !r.wantsFormat(render.FormatEnv) || !slices.Contains(spec.Of(cmd).Formats, render.FormatEnv) {
		return
	}
	fmt.Fprintf(r.io.Out, "unset ZOOCTL_SERVERS ZOOCTL_CONTEXT; export ZOOCTL_CLUSTER=failed-to-start;\ncase $- in *i*) (exit %[1]d) ;; *) exit %[1]d ;; esac\n", status)
}
