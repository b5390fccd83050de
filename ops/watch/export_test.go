package watch

import (
	"context"
	"time"

	"github.com/zooctl/zooctl/ops"
)

// WaitOn is like Wait, but uses a Watcher that is already open.
var WaitOn = waitOn

// Poll polls at once, and returns the changes that have sent no event.
func (w *Watcher) Poll(ctx context.Context) ([]ops.Notice, error) { return w.poll(ctx) }

// MakePollDue makes the Watcher poll as soon as it would wait.
func (w *Watcher) MakePollDue() { w.polls.next = time.Now() }

// PostponePoll keeps the Watcher from polling before its next batch.
func (w *Watcher) PostponePoll() { w.polls.next = time.Now().Add(time.Hour) }

// IsBehind reports whether the Watcher has notices to process.
func (w *Watcher) IsBehind() bool { return w.isBehind() }

// Step processes one batch. It polls at once if poll is set, and otherwise waits for notices.
func (w *Watcher) Step(ctx context.Context, poll bool) ([]Event, error) {
	w.PostponePoll()
	if poll {
		w.MakePollDue()
	}

	events, err := w.step(ctx)
	return w.filterEvents(events), err
}
