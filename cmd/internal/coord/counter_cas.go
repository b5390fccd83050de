package coord

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/counter"
)

func newCounterCas(a *cli.App) *cobra.Command {
	return counterCommand(a, &cobra.Command{
		Use:   "cas PATH OLD NEW",
		Short: "Set a counter if it has a given value",
		Long: `Set a counter to NEW only if its current value is OLD (compare-and-set).

On success it prints NEW.

Exit codes:
  1   the value is not OLD; the counter is unchanged, and its value is printed on stderr
  66  the counter does not exist`,
		Example: `  zooctl counter cas /schema/version 4 5 && ./migrate-to-5.sh
  zooctl counter cas /schema/version 4 5 --format int64`,
		Annotations: spec.Writes(spec.Znode, spec.Word, spec.Word, spec.ExitCodes(exit.No)),
	}, func(ctx context.Context, _ *ops.Conn, k *counter.Counter, n []int64) (int64, error) {
		now, swapped, err := k.Swap(ctx, n[0], n[1])
		if err == nil && !swapped {
			a.Reporter.ShowProblem(cli.Problem{Op: "counter cas", Path: k.Path(), Reason: fmt.Sprintf("the value is %d, not %d", now, n[0]), Code: exit.No})
			err = cli.Reported(exit.No)
		}
		return now, err
	})
}
