package coord

import (
	"context"
	"fmt"
	"slices"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/counter"
)

func newCounter(a *cli.App) *cobra.Command {
	return cli.CommandGroup(&cobra.Command{
		Use:   "counter",
		Short: "Share counters and generate unique numbers",
		Long: `Share atomic counters between processes, including Java and Python services.

'counter next' needs a path of its own. It fails on a path that add, set or cas has written to.`,
		Example: `  zooctl counter add /stats/done
  id=$(zooctl counter next /ids/invoice)`,
		GroupID: cli.GroupRecipe,
	}, newCounterGet(a), newCounterSet(a), newCounterAdd(a), newCounterCas(a), newCounterNext(a))
}

// counterValue is the JSON and YAML output of the counter commands.
type counterValue struct {
	Path  string `json:"path"`
	Value int64  `json:"value"`
}

// counterCommand sets up cmd as a command whose first argument is a counter's path. f receives the remaining
// arguments as integers, and returns the value to print.
func counterCommand(a *cli.App, cmd *cobra.Command, f func(ctx context.Context, conn *ops.Conn, k *counter.Counter, n []int64) (int64, error)) *cobra.Command {
	format := formatValue(counter.Text)
	spec.Add(cmd, spec.NegativeNumbers)

	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		path := a.Shell.Path(args[0])
		numbers := make([]int64, len(args)-1)
		for i, arg := range args[1:] {
			var err error
			if numbers[i], err = strconv.ParseInt(arg, 10, 64); err != nil {
				return cli.UsageErrorf(cmd, "%q is not a 64-bit integer", arg)
			}
		}

		return a.Sessions.Do(cmd, func(ctx context.Context, conn *ops.Conn) error {
			v, err := f(ctx, conn, counter.New(conn, path, counter.Format(format)), numbers)
			if err != nil {
				return err
			}
			return a.IO.Print(render.Text{Text: strconv.FormatInt(v, 10), Value: counterValue{path, v}})
		})
	}

	cmd.Flags().Var(&format, "format", "`FORMAT`: how the number is stored: text (kazoo's Counter), int32 (Curator's SharedCount) or int64 (Curator's DistributedAtomicLong)")
	spec.Choices(cmd.Flags(), "format", counter.Formats()...)

	return cmd
}

// formatValue is the value of --format.
type formatValue counter.Format

// Set parses s.
func (f *formatValue) Set(s string) error {
	if !slices.Contains(counter.Formats(), counter.Format(s)) {
		return fmt.Errorf("must be one of %v", counter.Formats())
	}
	*f = formatValue(s)
	return nil
}

// String returns the format's name.
func (f *formatValue) String() string { return string(*f) }

// Type returns the type name shown in help.
func (f *formatValue) Type() string { return "format" }
