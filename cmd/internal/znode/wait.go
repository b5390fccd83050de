package znode

import (
	"cmp"
	"context"
	"fmt"
	"strconv"
	"strings"
	"sync/atomic"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/report/waitreason"
	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/watch"
)

func newWait(a *cli.App) *cobra.Command {
	var (
		opts                    watch.WaitOptions
		value, re, childrenExpr string
		above                   int
	)

	cmd := &cobra.Command{
		Use:   "wait PATH… [-w TIME]",
		Short: "Wait until znodes meet conditions",
		Long: `Wait until znodes exist, or until they all meet the given conditions at the same time.

A glob pattern must match at least one znode, and every match must meet the conditions. With --gone,
zooctl waits until nothing matches. While a znode exists whose path is exactly the pattern, only
that znode is checked.

--value compares byte for byte. To also accept the final newline that echo adds, use a regular
expression, as in --value-re '^ready\n?$'.`,
		Example: `  zooctl wait /app/ready /app/config -w 60s
  zooctl wait /app/workers --children '>=3' --stable 1s`,
		GroupID:     cli.GroupZnode,
		Annotations: spec.Reads(spec.Pattern.OneOrMore()),
		RunE: func(cmd *cobra.Command, args []string) error {
			f := cmd.Flags()
			if f.Changed("children") && strings.IndexAny(childrenExpr, "=!<>") != 0 {
				return cli.UsageErrorf(cmd, "--children: %q is not a comparison such as '>=3', '=0' or '<10'", childrenExpr)
			}

			for _, c := range []struct{ flag, text string }{
				{"value", "value=" + value}, {"value-re", "value~" + re}, {"children", "children" + childrenExpr}, {"version-gt", "version>" + strconv.Itoa(above)},
			} {
				if !f.Changed(c.flag) {
					continue
				}
				condition, err := watch.ParseCondition(c.text)
				if err != nil {
					return cli.UsageErrorf(cmd, "--%s: %v", c.flag, err)
				}
				opts.All = append(opts.All, condition)
			}
			if opts.Gone && (len(opts.All) > 0 || f.Changed("exists")) {
				return cli.UsageErrorf(cmd, "--gone cannot be used with other conditions")
			}

			opts.OnMessage = a.IO.Notice
			return runWait(a, cmd, patternsOf(a, args), opts)
		},
	}

	f := cmd.Flags()
	f.Bool("exists", false, "wait until the znode exists (implied by every condition except --gone)")
	f.BoolVar(&opts.Gone, "gone", false, "wait until the znode does not exist")
	f.StringVar(&value, "value", "", "wait until the value is exactly `TEXT`")
	f.StringVar(&re, "value-re", "", "wait until the value matches the regular expression `RE`")
	f.StringVar(&childrenExpr, "children", "", "`EXPR`: wait until the number of children satisfies a comparison, such as '>=3'")
	f.IntVar(&above, "version-gt", 0, "wait until the data version is greater than `N`")
	f.Var((*cli.Duration)(&opts.Stable), "stable", "wait until the conditions have been met continuously for `TIME`")
	spec.WaitFlag(cmd)

	return cmd
}

func runWait(a *cli.App, cmd *cobra.Command, patterns []string, opts watch.WaitOptions) error {
	ctx := cmd.Context()
	dial := a.Sessions.Keep(ctx, false).OpenForWatch
	opened, err := dial(ctx, 0)
	if err != nil {
		return err
	}

	opts.Paths, opts.Patterns, err = splitPatterns(patterns, func(path string) (bool, error) {
		_, exists, err := opened.Exists(ctx, path)
		return exists, err
	})
	if err != nil {
		_ = opened.Close() // if closing fails, the session expires on its own
		return err
	}

	wait := spec.WaitOf(cmd)
	opts.Once = wait.IsNonBlocking()
	ctx, cancel := await.WithOptionalTimeout(ctx, a.Line.WaitLeft(wait.Limit), context.DeadlineExceeded)
	defer cancel()

	var unmet atomic.Value
	unmet.Store("the znodes are being read")
	opts.OnUnmet = func(condition string) {
		unmet.Store(cmp.Or(condition, "the conditions must hold for "+opts.Stable.String()))
	}
	defer waitreason.Show(a.IO.Err, a.IO.Quiet, func(context.Context) (string, error) { return fmt.Sprint("waiting: ", unmet.Load()), nil })()

	// The first connection is the one that is already open. Later ones are dialed anew.
	return watch.Wait(ctx, func(ctx context.Context, seen int64) (*ops.Conn, error) {
		if conn := opened; conn != nil {
			opened = nil
			return conn, nil
		}
		return dial(ctx, seen)
	}, opts)
}
