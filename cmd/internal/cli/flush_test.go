package cli

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestFinalErrorDelaysExitOnlyUntilReadSignalOrLimit(t *testing.T) { // not parallel, because errorBacklog is global
	for name, c := range map[string]struct{ read, signal, want time.Duration }{
		"slow reader":    {20 * time.Second, time.Hour, 20 * time.Second},
		"blocked reader": {time.Hour, time.Hour, 30*time.Second - maxFlushTime},
		"signal":         {time.Hour, 2 * time.Second, 2 * time.Second},
	} {
		synctest.Test(t, func(t *testing.T) {
			written, stop := context.WithTimeout(t.Context(), c.read)
			defer stop()
			ctx, cancel := context.WithTimeout(t.Context(), c.signal)
			defer cancel()

			errorBacklog.Store(written.Done())
			defer errorBacklog.Store((<-chan struct{})(nil))

			began := time.Now()
			flushError(ctx)
			assert.Equal(t, c.want, time.Since(began), "%s: duration of flushError", name)
		})
	}
}
