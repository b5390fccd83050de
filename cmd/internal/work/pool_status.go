package work

import (
	"context"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/cmd/internal/report/display"
	"github.com/zooctl/zooctl/cmd/internal/screen"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/pool"
)

func newPoolStatus(a *cli.App) *cobra.Command {
	var follow bool

	cmd := &cobra.Command{
		Use:        "status PATH [-f]",
		Aliases:    []string{"show", "info"},
		SuggestFor: []string{"workers"},
		Short:      "Show the state of a pool and its workers",
		Long: `Show the progress of a pool, and what each worker is doing.

The output shows the number of tasks in each state, and which worker is the dispatcher (leader). For
each worker, it shows the capacity (slots), the running tasks and the tasks that are ready to start.

A worker is "failing" if it backs off because its failed tasks have succeeded elsewhere, or if it is
paused because its --health check fails. A paused worker has 0 slots.`,
		Example: `  zooctl pool status /jobs
  zooctl pool status /jobs -f`,
		Annotations: spec.Reads(spec.Znode),
		RunE: func(cmd *cobra.Command, args []string) error {
			path := a.Shell.Path(args[0])
			if follow {
				return wrapPoolError(cmd, path, followPool(cmd.Context(), a, path))
			}

			return runPoolOp(a, cmd, path, func(ctx context.Context, conn *ops.Conn) error {
				s, err := pool.Look(ctx, conn, path)
				if err != nil {
					return err
				}
				return a.IO.Print(poolView(s))
			})
		},
	}

	cmd.Flags().BoolVarP(&follow, "follow", "f", false, "update every second, and show the number of tasks finished per second")

	return cmd
}

func poolView(s pool.Status, more ...render.Field) render.View {
	type worker = pool.WorkerStatus
	return render.Parts{
		Value: s,
		Views: []render.View{
			render.Record{Fields: append([]render.Field{
				{Name: "leader", Value: s.Leader},
				{Name: "waiting", Value: s.Waiting}, {Name: "ready", Value: s.Ready}, {Name: "running", Value: s.Running},
				{Name: "done", Value: s.Done}, {Name: "dead", Value: s.Dead},
			}, more...)},
			render.Table[worker]{
				Rows: render.Rows(s.Workers),
				Columns: []render.Column[worker]{
					{Name: "worker", Cell: func(w worker) any { return w.Name }},
					{
						Name: "state",
						Cell: func(w worker) any {
							if w.Drain {
								return "drains"
							}
							if w.Failing {
								return "failing"
							}
							return "works"
						},
					},
					{Name: "running", Cell: func(w worker) any { return w.Running }},
					{Name: "slots", Cell: func(w worker) any { return w.Slots }},
					{Name: "ready", Cell: func(w worker) any { return w.Ready }},
					{Name: "load", Cell: func(w worker) any { return fmt.Sprintf("%d%%", 100*w.Running/max(w.Slots, 1)) }},
					{Name: "tags", Cell: func(w worker) any { return strings.Join(w.Tags, ",") }},
					{Name: "since", Cell: func(w worker) any { return w.Since }},
					{Name: "host", Cell: func(w worker) any { return w.Host }, Wide: true},
					{Name: "pid", Cell: func(w worker) any { return w.Pid }, Wide: true},
				},
			},
		},
	}
}

// poolSample is one update of 'pool status -f': the pool's status and its throughput since the previous
// update.
type poolSample struct {
	Time time.Time `json:"time"`
	pool.Status
	Rate float64 `json:"rate"` // finished tasks per second
}

// rateMeter computes the rate at which tasks finish between successful reads of a pool.
type rateMeter struct{ last poolSample }

// sample converts the result of [pool.Look] into a sample. A failed read has no counts, so it must not become the
// baseline of the next rate.
func (m *rateMeter) sample(now time.Time, s pool.Status, err error) poolSample {
	next := poolSample{Time: now, Status: s}
	if err != nil {
		return next
	}
	if !m.last.Time.IsZero() && now.After(m.last.Time) {
		finished := max(0, s.Ends-m.last.Ends) // the counter restarts if the pool is recreated
		next.Rate = float64(finished) / now.Sub(m.last.Time).Seconds()
	}
	m.last = next
	return next
}

// sparklineWidth is the number of rates that followPool draws.
const sparklineWidth = 40

// followPool prints the pool's status every second until ctx is cancelled or a non-transient error occurs.
func followPool(ctx context.Context, a *cli.App, path string) error {
	if !a.IO.Terminal {
		a.Sessions.ReportOutages()
	}

	conn, err := a.Sessions.Conn(ctx)
	if err != nil {
		return err
	}

	samples := func(yield func(poolSample, error) bool) {
		tick := time.NewTicker(time.Second)
		defer tick.Stop()
		var meter rateMeter
		for {
			s, err := pool.Look(ctx, conn, path)
			next := meter.sample(time.Now(), s, err)
			if (!ops.Transient(err) && !yield(next, err)) || ctx.Err() != nil {
				return
			}

			select {
			case <-tick.C:
			case <-ctx.Done():
				yield(poolSample{}, context.Cause(ctx))
				return
			}
		}
	}

	if !a.IO.Terminal || !display.IsText(a.IO.Output) {
		return a.IO.Print(render.Stream[poolSample]{
			Events: samples,
			Columns: []render.Column[poolSample]{
				{Name: "time", Cell: func(s poolSample) any { return s.Time }},
				{Name: "workers", Cell: func(s poolSample) any { return len(s.Workers) }},
				{Name: "waiting", Cell: func(s poolSample) any { return s.Waiting }},
				{Name: "ready", Cell: func(s poolSample) any { return s.Ready }},
				{Name: "running", Cell: func(s poolSample) any { return s.Running }},
				{Name: "done", Cell: func(s poolSample) any { return s.Done }},
				{Name: "dead", Cell: func(s poolSample) any { return s.Dead }},
				{Name: "rate", Cell: func(s poolSample) any { return fmt.Sprintf("%.1f", s.Rate) }},
			},
		})
	}

	defer a.Shell.HoldNotices()()
	var rates []float64
	for s, err := range samples {
		if err != nil {
			return err
		}
		rates = append(rates[max(len(rates)-sparklineWidth, 0):], s.Rate)

		// Move the cursor to the top left corner and clear the screen.
		if _, err := io.WriteString(a.IO.Out, "\x1b[H\x1b[2J"); err != nil {
			return err
		}
		if err := a.IO.Print(poolView(s.Status, render.Field{Name: "rate", Value: fmt.Sprintf("%.1f/s %s", s.Rate, screen.Sparkline(rates, sparklineWidth))})); err != nil {
			return err
		}
	}

	return nil
}
