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

// SimulatedJob lets the cost test replace the command of runner.Run, because no subprocess can run in simulated
// time. While it is set, runner.Guard starts no watchdog. In production it is nil.
var SimulatedJob func(context.Context) error
