package coord

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/counter"
)

func newCounterSet(a *cli.App) *cobra.Command {
	return counterCommand(a, &cobra.Command{
		Use:        "set PATH VALUE",
		SuggestFor: []string{"reset", "create", "init"},
		Short:      "Set a counter to a value",
		Long: `Set a counter unconditionally, and print the new value.

A missing counter is created. If you overwrite a value that was not a number, you can restore it
with 'undo'. For a conditional update, use 'counter cas'.`,
		Example: `  zooctl counter set /stats/done 0
  zooctl counter set /stock/apples 120 --format int64`,
		Annotations: spec.Writes(spec.Znode, spec.Word),
	}, func(ctx context.Context, conn *ops.Conn, k *counter.Counter, n []int64) (int64, error) {
		isNumber := func(data []byte) bool {
			_, err := k.Format().Decode(data)
			return err == nil
		}
		if next, err := k.Format().Encode(n[0]); err == nil { // Set reports an out-of-range number
			if err := a.Mutations.SaveForeignValue(ctx, conn, k.Path(), next, isNumber); err != nil {
				return 0, err
			}
		}
		return n[0], k.Set(ctx, n[0])
	})
}
