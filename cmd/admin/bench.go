package admin

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/config"
	"github.com/zooctl/zooctl/cmd/internal/spec"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/load"
)

// benchFlags are the flags of bench, as typed.
type benchFlags struct {
	mix, sizes string
	plan       load.Plan
	compare    string
	histogram  bool
}

func newBench(a *cli.App) *cobra.Command {
	var flags benchFlags
	cmd := &cobra.Command{
		Use:   "bench [PATH]",
		Short: "Put load on an ensemble and measure its latency",
		Long: `Bench sends requests for a while and prints how many were answered and how long they
took. It refuses protected contexts. It works below PATH, or / without one, on ephemeral
znodes of its own: they are removed at the end, after Ctrl-C too, and the servers remove them
if bench is killed.

--mix says which requests are sent, and how often each: get, set, exists, ls of all znodes, and
create, which creates and deletes in turn. Without --rate each connection sends the next
request when the last one is answered, so a server that stops for a second delays only a
few requests. With --rate requests have planned times, and one that is sent late because
earlier ones took long counts from its planned time, as for clients that do not wait for each
other. Requests still unsent at the end count with the time that they have waited.

--compare shows the change since an earlier run, whose output was saved with -o json.`,
		Example: `  zooctl bench --mix get=90,set=10 --rate 2000 --duration 30s -o json > before.json
  zooctl bench --mix get=90,set=10 --rate 2000 --duration 30s --compare before.json`,
		GroupID:     cli.GroupHealth,
		Annotations: spec.Writes(spec.Znode.Optional(), spec.NeverProtected),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := flags.read(cmd); err != nil {
				return err
			}
			before, err := readResult(flags.compare)
			if err != nil {
				return err
			}
			parent := "/"
			if len(args) == 1 {
				parent = a.Path(args[0])
			}
			dial := func(ctx context.Context) (*ops.Conn, error) { return a.Dial(ctx, ops.DefaultSessionTimeout) }
			result, err := load.Run(cmd.Context(), dial, parent, flags.plan)
			if errors.Is(err, load.ErrPlan) {
				return cli.UsageErrorf(cmd, "%v", err)
			}
			if result == nil {
				return err
			}
			warnOfBench(a, result, before)
			return errors.Join(a.Print(benchView(result, before, flags.histogram)), err)
		},
	}
	f := cmd.Flags()
	f.StringVar(&flags.mix, "mix", "get=90,set=10", "send `REQUEST=WEIGHT,...` of get, set, exists, ls and create")
	f.StringVar(&flags.sizes, "size", "100", "values of `BYTES,...`, each size as often as the others")
	f.IntVar(&flags.plan.Znodes, "znodes", 1000, "spread the requests over `N` znodes")
	f.IntVar(&flags.plan.Connections, "connections", 10, "open `N` sessions")
	f.IntVar(&flags.plan.InFlight, "in-flight", 1, "each connection has up to `N` requests under way")
	f.Float64Var(&flags.plan.Rate, "rate", 0, "plan `N` requests per second, in all; without it, as many as are answered")
	flags.plan.Duration = 10 * time.Second
	f.Var((*cli.Duration)(&flags.plan.Duration), "duration", "send requests for `TIME`")
	spec.FileVar(f, &flags.compare, "compare", "", "show the change since the run whose JSON is in `FILE`")
	f.BoolVar(&flags.histogram, "histogram", false, "show how many requests took how long")
	return cmd
}

// read parses the flags into the plan.
func (f *benchFlags) read(cmd *cobra.Command) (err error) {
	if f.plan.Mix, err = load.ParseMix(f.mix); err != nil {
		return cli.UsageErrorf(cmd, "--mix: %v", err)
	}
	for word := range strings.SplitSeq(f.sizes, ",") {
		size, err := config.ParseSize(word)
		if err != nil {
			return cli.UsageErrorf(cmd, "--size: %q is %v", word, err)
		}
		f.plan.Sizes = append(f.plan.Sizes, int(size))
	}
	if err := f.plan.Check(); err != nil {
		return cli.UsageErrorf(cmd, "%v", err)
	}
	return nil
}

// warnOfBench warns of conditions that distort the measurement.
func warnOfBench(a *cli.App, result, before *load.Result) {
	all := result.Requests[len(result.Requests)-1]
	if all.Failed > 0 {
		a.Notice(fmt.Sprintf("%d requests failed, the first with: %s", all.Failed, all.Why))
	}
	if all.Unsent > 0 {
		a.Notice(fmt.Sprintf("the servers answered %.0f requests per second of the planned %.0f: %d were never sent", all.Rate, result.Plan.Rate, all.Unsent))
	}
	if before != nil && !result.Plan.Like(&before.Plan) {
		a.Notice("the earlier run had other settings, so the change is not that of the servers alone")
	}
}
