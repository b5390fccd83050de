package session

import (
	"context"
	"net"
	"time"
)

// The simulator of the recipes replaces the network and the clock of the machine, which testing/synctest does not
// simulate. It sets both before it opens a session; in the program they are nil.
var (
	SimulatedDial  func(ctx context.Context, addr string) (net.Conn, error)
	SimulatedAwake func() time.Duration
)
