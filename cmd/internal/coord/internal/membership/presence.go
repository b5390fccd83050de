package membership

import (
	"time"

	"github.com/zooctl/zooctl/ops"
)

// presence is the lease for a command that runs while its process is a group member. It is never lost, since
// a group is not a lock. It exposes the session so that runner.Run starts a watchdog process. If this
// program is killed, the watchdog closes the session, which removes the member.
type presence struct{ conn *ops.Conn }

// Deadline returns the zero time.
func (presence) Deadline() time.Time { return time.Time{} }

// Lost returns a channel that is never closed.
func (presence) Lost() <-chan struct{} { return nil }

// Err returns nil.
func (presence) Err() error { return nil }

// Conn returns the session with which the member joined. If that session has since been replaced, the
// watchdog cannot close the new one, and the member remains listed until the new session expires.
func (p presence) Conn() *ops.Conn { return p.conn }

// Grace returns 0.
func (presence) Grace() time.Duration { return 0 }
