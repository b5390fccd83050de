package session

import (
	"context"
	"time"
)

// leaveTime is how long a client that only wants to leave waits for a server. Most elections are shorter.
const leaveTime = 2 * time.Second

// CloseIfUnreachable closes a session that has no server shortly after ctx has ended, so that the cleanup on it does
// not wait for one: its znodes go when it expires. It is for sessions under which no job runs. stop undoes it.
func CloseIfUnreachable(ctx context.Context, conn interface {
	Connected() bool
	Close() error
},
) (stop func()) {
	watching, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	unregister := context.AfterFunc(ctx, func() {
		defer close(done)
		for sleep(watching, leaveTime) {
			if !conn.Connected() {
				_ = conn.Close() // it expires
				return
			}
		}
	})
	return func() {
		if cancel(); !unregister() {
			<-done
		}
	}
}
