package server

import (
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestRejectedConnectionsAreLoggedOncePerInterval(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var lines atomic.Int64
		s := &Server{cfg: Config{OnMessage: func(string) { lines.Add(1) }}}
		for interval := range int64(100) {
			var acceptLoops sync.WaitGroup
			for range 2 {
				nc, _ := net.Pipe()
				acceptLoops.Go(func() { s.rejectConn(nc, "too many connections") })
			}
			acceptLoops.Wait()
			require.Equal(t, interval+1, lines.Load(), "number of log lines after interval %d", interval+1)
			time.Sleep(rejectionLogInterval) // advances the fake clock
		}
	})
}
