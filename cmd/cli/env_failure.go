package cli

import (
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/render"
)

// stopEvaluatingShell answers a failed command with '-o env'. To evaluate nothing succeeds, so the script would go
// on with the ensemble that was in use before. An interactive shell is not ended; it gets a cluster that does not
// exist instead.
func (a *App) stopEvaluatingShell(cmd *cobra.Command, status int) {
	if status == 0 || !a.wants(render.FormatEnv) || !slices.Contains(spec.Of(cmd).Formats, render.FormatEnv) {
		return
	}
	fmt.Fprintf(a.Out, "unset ZOOCTL_SERVERS ZOOCTL_CONTEXT; export ZOOCTL_CLUSTER=failed-to-start;\ncase $- in *i*) (exit %[1]d) ;; *) exit %[1]d ;; esac\n", status)
}
