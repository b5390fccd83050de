//go:build linux || darwin

package holding

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/ptyproc"
	"github.com/zooctl/zooctl/ops"
)

func TestWaiterReadsTheQueueOnlyIfInteractiveOrVerbose(t *testing.T) {
	t.Parallel()
	master, terminal, err := ptyproc.Open()
	require.NoError(t, err, "open a terminal")
	defer master.Close()
	defer terminal.Close()

	for name, c := range map[string]struct{ interactive, verbose, wantReads bool }{
		"redirected stdin":                {},
		"redirected stdin with --verbose": {verbose: true, wantReads: true},
		"interactive stdin":               {interactive: true, wantReads: true},
	} {
		synctest.Test(t, func(t *testing.T) {
			var reads atomic.Int64
			r := Request{Paths: []string{"/l"}, Verbose: c.verbose}
			r.Resource.follow = func(*ops.Conn, string) positionReader {
				return func(context.Context) (position, error) {
					reads.Add(1)
					return position{}, errors.New("no server")
				}
			}

			hide := r.showPosition(Client{Stderr: terminal, Interactive: c.interactive}, nil)
			time.Sleep(time.Minute)
			hide()

			assert.Equal(t, c.wantReads, reads.Load() > 0, "%s: whether the queue was read (%d times in a minute)", name, reads.Load())
		})
	}
}

func TestVerboseWaiterDoesNotRepeatItsPositionAfterAnOutage(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var isDown atomic.Bool
		r := Request{Paths: []string{"/l"}, Verbose: true}
		r.Resource.follow = func(_ *ops.Conn, path string) positionReader {
			return func(context.Context) (position, error) {
				if isDown.Load() {
					return position{}, ops.ErrNoServer
				}
				return position{path: path, place: 2, holder: "ann"}, nil
			}
		}

		var rec recorder
		hide := r.showPosition(Client{Notice: rec.record}, nil)
		for _, down := range []bool{false, true, false} {
			isDown.Store(down)
			time.Sleep(time.Minute)
		}
		hide()

		assert.Equal(t, []string{"/l: 2nd in line behind ann"}, rec.lines, "notices")
	})
}
