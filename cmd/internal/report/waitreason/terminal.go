package waitreason

import (
	"context"
	"io"
	"sync"
	"time"

	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/cmd/internal/report/statusline"
	"github.com/zooctl/zooctl/internal/await"
)

const (
	// ShowDelay is the duration of the shortest wait that [Show] explains.
	ShowDelay      = 2 * time.Second
	redrawInterval = time.Second
)

// Show keeps the reason up to date in a status line on stderr, until hide is called. If the line cannot be redrawn,
// as in a background job, Show prints the reason once. If stderr is not a terminal or quiet is set, Show never calls
// reason, so a script sends no additional requests. hide may be called repeatedly.
func Show(stderr io.Writer, quiet bool, reason Reason) (hide func()) {
	if quiet {
		return func() {}
	}
	return Schedule{Delay: ShowDelay, Interval: redrawInterval}.Show(stderr, reason)
}

// Schedule says when a reason is read.
type Schedule struct {
	Delay    time.Duration // before the first read, so that short waits print nothing
	Interval time.Duration // between reads
}

// Show is like the function [Show], on this schedule.
func (s Schedule) Show(stderr io.Writer, reason Reason) (hide func()) {
	terminal, ok := statusline.AsTerminal(stderr)
	if !ok {
		return func() {}
	}

	ctx, cancel := context.WithCancel(context.Background())
	var wg sync.WaitGroup
	wg.Go(func() { s.update(ctx, &statusline.Line{Terminal: terminal}, reason) })
	return func() {
		cancel()
		wg.Wait()
	}
}

// update shows the reason in line until ctx is done.
func (s Schedule) update(ctx context.Context, line *statusline.Line, reason Reason) {
	defer line.Erase()

	explained := false
	for pause := s.Delay; await.Sleep(ctx, pause); pause = s.Interval {
		// A reason that cannot be shown is not worth its requests.
		if explained && !line.CanRedraw() {
			line.Erase() // prints nothing, but gives up the row
			continue
		}

		text, err := reason(ctx)
		if ctx.Err() != nil {
			return
		}
		if err != nil {
			text = "still waiting; the current state is unknown: " + err.Error()
		}
		text = render.Escape(text)

		drawn := line.Draw(text)
		if !drawn && !explained && text != "" {
			line.Print("zooctl: " + text)
		}
		explained = explained || text != ""
	}
}
