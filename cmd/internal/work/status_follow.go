package work

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/ensemble/status"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/cmd/internal/report/display"
	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/text/palette"
	"github.com/zooctl/zooctl/ops"
)

// pauseFactor is the minimum ratio of the pause after a tree walk to the walk's duration. Following a large
// tree then keeps a server busy at most a fifth of the time.
const pauseFactor = 4

// followStatus implements 'status -f'. It runs until it is interrupted or fails.
func followStatus(cmd *cobra.Command, a *cli.App, root string, flags statusFlags) error {
	ctx, stop := cli.WhileRead(cmd.Context(), a.IO.Out)
	defer stop()
	cmd.SetContext(ctx)

	reports := statusReports(cmd, a, root, flags)
	if !a.IO.Terminal || !display.IsText(a.IO.Output) {
		a.Sessions.ReportOutages()
		return a.IO.Print(changeStream(a, reports))
	}

	defer a.Shell.HoldNotices()()
	for r, err := range reports {
		if err == nil {
			err = redrawStatus(a, root, r)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// statusReports yields a report after each tree walk. A missing root yields an empty report. Any other error
// stops the sequence on the first walk; on later walks it yields a report that marks root as unreadable.
func statusReports(cmd *cobra.Command, a *cli.App, root string, flags statusFlags) iter.Seq2[*status.Report, error] {
	ctx := cmd.Context()
	return func(yield func(*status.Report, error) bool) {
		for first := true; ; first = false {
			began := time.Now()
			report, err := collectStatus(cmd, a, root, flags)

			pause := time.Duration(flags.interval)
			switch {
			case ctx.Err() != nil:
				err = context.Cause(ctx)
			case err == nil:
				pause = max(pause, pauseFactor*time.Since(began))
			case errors.Is(err, ops.ErrNoNode): // servers delete the path of an idle lock
				if first {
					a.IO.Notice(root + " does not exist; waiting for it")
				}
				report, err = &status.Report{Time: time.Now()}, nil
			case !first:
				report, err = unreadableRootReport(a, root, err), nil
			}

			if !yield(report, err) || err != nil {
				return
			}
			if !await.Sleep(ctx, pause) {
				yield(nil, context.Cause(ctx))
				return
			}
		}
	}
}

// recipeChange is an event printed by 'status -f'.
type recipeChange struct {
	Time time.Time `json:"time"`
	status.Recipe
}

// changeStream returns a view that prints every recipe once, and again whenever it changes.
func changeStream(a *cli.App, reports iter.Seq2[*status.Report, error]) render.View {
	columns := []render.Column[recipeChange]{{Name: "time", Cell: func(c recipeChange) any { return c.Time }}}
	for _, column := range (recipeFormatter{}).columns() {
		columns = append(columns, render.Column[recipeChange]{Name: column.Name, Cell: func(c recipeChange) any { return column.Cell(c.Recipe) }})
	}

	events := func(yield func(recipeChange, error) bool) {
		var changes status.Changes
		var named map[string]bool
		for r, err := range reports {
			if err != nil {
				yield(recipeChange{}, err)
				return
			}

			named = reportNewlyUnreadable(a, r.Unread, named)
			for _, j := range changes.Next(r) {
				if !yield(recipeChange{r.Time.UTC(), j}, nil) {
					return
				}
			}
		}
	}
	return render.Stream[recipeChange]{Events: events, Columns: columns}
}

// reportNewlyUnreadable prints the errors whose paths are not in before, and returns all the unreadable
// paths.
func reportNewlyUnreadable(a *cli.App, unread ops.Failures, before map[string]bool) map[string]bool {
	named := make(map[string]bool)
	for _, e := range unread {
		named[e.Path] = true
		if !before[e.Path] {
			a.Reporter.ShowProblem(a.Reporter.Explain(e))
		}
	}
	return named
}

// redrawStatus clears the terminal and prints as much of the report as fits. Read errors are summarized in
// the heading, so that they stay visible when the table is truncated.
func redrawStatus(a *cli.App, root string, r *status.Report) error {
	columns, rows := a.IO.Window()
	var page strings.Builder
	head := fmt.Sprintf("%s at %s: recipes %d, stuck or overdue %d", root, r.Time.Format(time.TimeOnly), len(r.Jobs), len(r.UnhealthyRecipes()))
	if len(r.Unread) > 0 {
		head = fmt.Sprintf("%s at %s: cannot read %s: %v", root, r.Time.Format(time.TimeOnly), r.Unread[0].Path, r.Unread[0].Err)
	}
	if len(r.Unread) > 1 {
		head += fmt.Sprintf(", and %d more", len(r.Unread)-1)
	}

	for _, line := range render.Wrap(render.Escape(head), cmp.Or(columns, 80)) {
		page.WriteString(line + "\n")
	}
	page.WriteString("\n")

	printer := render.Printer{Out: &page, Format: a.IO.Output, Terminal: true, Colour: palette.Enabled(a.Shell.Getenv), Width: columns}
	if err := printer.Print(statusView(a, root, r)); err != nil {
		return err
	}

	lines := strings.Split(strings.TrimSuffix(page.String(), "\n"), "\n")
	if room := rows - 2; room > 0 && len(lines) > room+1 {
		lines = append(lines[:room], fmt.Sprintf("(%d more lines)", len(lines)-room))
	}

	const clearWindow = "\x1b[H\x1b[2J"
	_, err := io.WriteString(a.IO.Out, clearWindow+strings.Join(lines, "\n")+"\n")
	return err
}
