package admin

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/config"
	"github.com/zooctl/zooctl/internal/ops/load"
)

// benchFlags holds the flags of the bench command.
type benchFlags struct {
	mix, sizes   string
	plan         load.Plan
	baselineFile string
	histogram    bool
}

func newBench(a *cli.App) *cobra.Command {
	var flags benchFlags
	cmd := &cobra.Command{
		Use:        "bench [PATH]",
		SuggestFor: []string{"benchmark", "perf"},
		Short:      "Put load on an ensemble and measure its latency",
		Long: `Measure the throughput and latency of an ensemble under load.

The benchmark uses ephemeral znodes below PATH (default /), so it leaves no data behind. It does not
run against a protected context.

Without --rate, each connection waits for responses before it sends more requests, so a stalled
server delays only a few requests. With --rate, latency is measured from the time each request was
scheduled, which avoids coordinated omission. Requests that are still unsent when the benchmark
stops are included.`,
		Example: `  zooctl bench --mix get=90,set=10 --rate 500 --duration 2s -o json > old.json
  zooctl bench --mix get=90,set=10 --rate 500 --duration 2s --compare old.json`,
		GroupID:     cli.GroupHealth,
		Annotations: spec.Writes(spec.Znode.Optional(), spec.NeverProtected),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := flags.parse(cmd); err != nil {
				return err
			}
			before, err := readBenchResult(flags.baselineFile)
			if err != nil {
				return err
			}

			parent := "/"
			if len(args) == 1 {
				parent = a.Shell.Path(args[0])
			}

			result, err := load.Run(cmd.Context(), a.Sessions.Keep(cmd.Context(), false).Open, parent, flags.plan)
			if errors.Is(err, load.ErrPlan) {
				return cli.UsageErrorf(cmd, "%v", err)
			}
			if result == nil {
				return err
			}

			warnAboutBench(a, result, before)
			return errors.Join(a.IO.Print(benchView(result, before, flags.histogram)), err)
		},
	}

	f := cmd.Flags()
	f.StringVar(&flags.mix, "mix", "get=90,set=10", "`REQUEST=WEIGHT,...`: relative weights of get, set, exists, ls and create requests; each create is followed by a delete")
	f.StringVar(&flags.sizes, "size", "100", "`BYTES,...`: value sizes to use, in equal proportions")
	f.IntVar(&flags.plan.Znodes, "znodes", 1000, "spread the requests over `N` znodes")
	f.IntVar(&flags.plan.Connections, "connections", 10, "open `N` sessions")
	f.IntVar(&flags.plan.InFlight, "in-flight", 1, "allow `N` outstanding requests per connection")
	f.Float64Var(&flags.plan.Rate, "rate", 0, "send `N` requests per second in total; by default as many as possible")
	flags.plan.Duration = 10 * time.Second
	f.Var((*cli.Duration)(&flags.plan.Duration), "duration", "send requests for `TIME`")
	spec.AliasFlag(f, "duration", "for")
	spec.FileVar(f, &flags.baselineFile, "compare", "", "compare the results with an earlier run, saved in `FILE` with -o json")
	f.BoolVar(&flags.histogram, "histogram", false, "show the distribution of latencies")

	return cmd
}

// parse parses --mix and --size into f.plan and validates the plan.
func (f *benchFlags) parse(cmd *cobra.Command) (err error) {
	if f.plan.Mix, err = load.ParseMix(f.mix); err != nil {
		return cli.UsageErrorf(cmd, "--mix: %v", err)
	}

	for word := range strings.SplitSeq(f.sizes, ",") {
		size, err := config.ParseSize(word)
		if err != nil {
			return cli.UsageErrorf(cmd, "--size: %q is not a size of at least 1 byte and less than 2g, such as 100 or 4k", word)
		}
		f.plan.Sizes = append(f.plan.Sizes, int(size))
	}

	if err := f.plan.Check(); err != nil {
		return cli.UsageErrorf(cmd, "%v", err)
	}
	return nil
}

// warnAboutBench warns of conditions that distort the measurement.
func warnAboutBench(a *cli.App, result, before *load.Result) {
	all := result.Requests[len(result.Requests)-1]
	if all.Failed > 0 {
		a.IO.Notice(fmt.Sprintf("%d requests failed; first error: %s", all.Failed, all.Why))
	}
	if all.Unsent > 0 {
		a.IO.Notice(fmt.Sprintf("the servers answered %.0f requests per second of the planned %.0f: %d were never sent", all.Rate, result.Plan.Rate, all.Unsent))
	}
	if before != nil && !result.Plan.Like(&before.Plan) {
		a.IO.Notice("the earlier run used different settings, so the results are not directly comparable")
	}
}
