package session

import (
	"context"
	"net"
	"time"
)

// These hooks let the recipe simulator replace the network and the system clock, which testing/synctest does
// not simulate. The simulator sets both before opening a session. In production they are nil.
var (
	SimulatedDial func(ctx context.Context, addr string) (net.Conn, error)
	SimulatedNow  func() time.Duration
)
