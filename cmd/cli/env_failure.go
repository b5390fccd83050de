package cli

import (
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/render"
)

// printEnvFailureScript prints shell code that exits the calling script when a command with '-o env' fails. An
// eval of empty output succeeds, so the script would otherwise continue against the previous ensemble. An
// interactive shell does not exit; it is pointed at a nonexistent cluster instead.
func (a *App) printEnvFailureScript(cmd *cobra.Command, status int) {
	if status == 0 || !a.wantsFormat(render.FormatEnv) || !slices.Contains(spec.Of(cmd).Formats, render.FormatEnv) {
		return
	}
	fmt.Fprintf(a.Out, "unset ZOOCTL_SERVERS ZOOCTL_CONTEXT; export ZOOCTL_CLUSTER=failed-to-start;\ncase $- in *i*) (exit %[1]d) ;; *) exit %[1]d ;; esac\n", status)
}
