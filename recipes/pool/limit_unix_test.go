//go:build unix

package pool

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/recipes/runner"
)

// The context of Do expires before the command starts if the worker has to wait for a process.
func TestLimitCountsFromTheStartOfTheCommand(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		cause       error // cancels the context of Do just before the command starts
		limit       time.Duration
		sleep, want string
	}{
		"late start":            {errLimit, time.Hour, "0.1", ""},
		"slow command":          {errLimit, 200 * time.Millisecond, "600", "the command took longer than 200ms"},
		"canceled by a wrapper": {context.Canceled, time.Hour, "600", "context canceled"},
	} {
		w := &worker{WorkerOptions: WorkerOptions{Limit: test.limit}}
		w.Do = func(ctx context.Context, j Job) Ending {
			ctx, cancel := context.WithCancelCause(ctx)
			defer cancel(nil)
			cmd := runner.Command{Argv: []string{"sleep", test.sleep}, IgnoreSignals: true, NoGuard: true}
			cmd.OnStart = func() func(bool, error) {
				cancel(test.cause)
				return func(bool, error) {}
			}
			return Command(cmd)(ctx, j)
		}
		e, _ := w.callDo(t.Context(), Job{})
		assert.Equal(t, test.want, e.Why, "%s: failure reason", name)
	}
}
