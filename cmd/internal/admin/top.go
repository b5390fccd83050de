package admin

import (
	"context"
	"iter"
	"os"
	"time"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/cmd/internal/screen"
	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/ops/health"
)

// sampleTimeout is how long top waits for a server by default. It is short so that a hung server does not
// hold up the display.
const sampleTimeout = time.Second

// topFlags holds the flags of top.
type topFlags struct {
	sources  sourceFlags
	interval cli.Duration
	count    int
}

func newTop(a *cli.App) *cobra.Command {
	f := topFlags{interval: cli.Duration(time.Second)}
	cmd := &cobra.Command{
		Use:   "top",
		Short: "Monitor server load and client activity",
		Long: `Watch the load of each server live: requests, latency, connections, watches and lag.

Press Tab to see each client's requests, watches and ephemeral znodes. A server that does not
respond within one second (or --connect-timeout, if set) is shown as "no answer". A slow server does
not delay updates for the other servers. When output is piped, top prints one line per server for
each sample.

` + sourcesHelp,
		Example: `  zooctl top
  zooctl top -n 60 --interval 10s -o json > load.json`,
		GroupID:     cli.GroupHealth,
		Annotations: spec.Reads(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			return f.run(a, cmd)
		},
	}

	cmd.Flags().VarP(&f.interval, "interval", "", "`TIME`: the time between samples")
	spec.AliasFlag(cmd.Flags(), "interval", "every")
	cmd.Flags().IntVarP(&f.count, "count", "n", 0, "print `N` samples as lines and exit")
	f.sources.register(cmd.Flags())

	return cmd
}

// run shows the load of the servers, on the full screen or as lines.
func (f *topFlags) run(a *cli.App, cmd *cobra.Command) error {
	if f.interval <= 0 {
		return cli.UsageErrorf(cmd, "--interval must be positive")
	}
	if f.count < 0 {
		return cli.UsageErrorf(cmd, "-n must not be negative")
	}

	m, err := newEnsembleMonitor(cmd.Context(), a, f.sources)
	if err != nil {
		return err
	}
	defer m.Close()

	timeout, err := resolveSampleTimeout(cmd, a)
	if err != nil {
		return err
	}

	every := time.Duration(f.interval)
	if !a.IO.Terminal || !a.IO.CanPrompt || a.IO.Output != "text" || f.count > 0 || a.Shell.Getenv("TERM") == "dumb" {
		return a.IO.Print(render.Stream[serverLoad]{Events: streamLoads(cmd.Context(), a, m, every, timeout, f.count), Columns: loadColumns(a.IO.Terminal)})
	}

	if trace, _ := cmd.Flags().GetBool("trace"); trace {
		return cli.UsageErrorf(cmd, "--trace cannot be used with the full-screen display; add -n to print lines instead")
	}
	defer a.Shell.HoldNotices()()
	terminal := screen.Terminal{In: a.IO.In, Out: a.IO.Out, Environ: os.Environ()}
	return screen.Run(cmd.Context(), terminal, func(w *screen.Window) screen.Page {
		return newTopPage(w, m, a.Sessions.PromptState().Name, every, timeout)
	})
}

// resolveSampleTimeout returns --connect-timeout if it was given, and sampleTimeout otherwise. Distant or
// busy servers need more than the default.
func resolveSampleTimeout(cmd *cobra.Command, a *cli.App) (time.Duration, error) {
	if !cmd.Flags().Changed("connect-timeout") {
		return sampleTimeout, nil
	}
	cfg, err := a.Sessions.DialConfig(cmd.Context(), 0)
	return cfg.ConnectTimeout, err
}

// streamLoads yields the load of each server for count intervals, or indefinitely if count is 0. Each notice
// about missing servers or metrics is printed only once.
func streamLoads(ctx context.Context, a *cli.App, m *health.Monitor, every, timeout time.Duration, count int) iter.Seq2[serverLoad, error] {
	return func(yield func(serverLoad, error) bool) {
		earlier := m.Glance(ctx, health.Detail{}, timeout).Picture()
		reported := make(map[string]bool)
		for n := 0; count == 0 || n < count; n++ {
			if !await.Sleep(ctx, every) {
				yield(serverLoad{}, context.Cause(ctx))
				return
			}

			s := m.Glance(ctx, health.Detail{}, timeout).Picture()
			for _, note := range missingDataNotes(s) {
				if !reported[note] {
					a.IO.Notice(note)
				}
				reported[note] = true
			}

			for _, l := range serverLoads(s, earlier) {
				if !yield(l, nil) {
					return
				}
			}
			earlier = s
		}
	}
}
