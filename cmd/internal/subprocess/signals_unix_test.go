//go:build unix

package subprocess

import (
	"os"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/testwait"
)

// The interactive shell handles signals in a goroutine. A signal that arrives before a child process starts must be
// handled by the shell, even if the goroutine sees the signal only after the child has started.
func TestParentHandlesSignalThatArrivesBeforeChildStarts(t *testing.T) {
	for _, comesFirst := range []bool{true, false} {
		s := &Signals{Suspended: new(atomic.Int32), Last: new(atomic.Int32)}
		_, stop := s.Listen(t.Context())
		s.Suspend() // the interactive shell calls Suspend once before it starts any child process
		if !comesFirst {
			s.Suspend()
		}

		require.NoError(t, syscall.Kill(os.Getpid(), syscall.SIGTERM))
		testwait.Until(t, "the signal is received", func() bool { return s.Last.Load() != 0 })
		if comesFirst {
			s.Suspend()
		}

		assert.Equal(t, !comesFirst, s.AreLeftToChild(), "AreLeftToChild (signal came first: %t)", comesFirst)
		stop()
	}
}
