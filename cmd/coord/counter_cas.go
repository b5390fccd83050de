package coord

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/exit"
	"github.com/zooctl/zooctl/cmd/internal/spec"
	"github.com/zooctl/zooctl/recipes/counter"
)

func newCounterCas(a *cli.App) *cobra.Command {
	return counterCommand(a, &cobra.Command{
		Use:   "cas PATH OLD NEW",
		Short: "Set a counter if it has a given value",
		Long: `Cas sets the counter at PATH to NEW if its value is OLD, and prints NEW. If the value differs, cas
changes nothing, prints the value on stderr, and exits with 1. It exits with 66 if there is no
counter.`,
		Example: `  zooctl counter cas /schema/version 4 5 && ./migrate-to-5.sh
  zooctl counter cas /schema/version 4 5 --format int64`,
		Annotations: spec.Writes(spec.Znode, spec.Word, spec.Word, spec.Exits(exit.No)),
	}, func(ctx context.Context, k *counter.Counter, n []int64) (int64, error) {
		now, swapped, err := k.Swap(ctx, n[0], n[1])
		if err == nil && !swapped {
			a.ShowProblem(cli.Problem{Op: "counter cas", Path: k.Path(), Reason: fmt.Sprintf("the value is %d, not %d", now, n[0]), Code: exit.No})
			err = cli.Reported(exit.No)
		}
		return now, err
	})
}
