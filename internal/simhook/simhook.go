// Package simhook lets the simulator of the recipes replace the network and the clock of the machine, which
// testing/synctest does not simulate.
package simhook

import (
	"context"
	"net"
	"time"
)

// Both are nil in the program. The simulator sets them before it opens a session.
var (
	Dial  func(ctx context.Context, addr string) (net.Conn, error)
	Awake func() time.Duration
)
