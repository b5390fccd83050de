package cli

import (
	"context"
	"sync/atomic"

	"github.com/zooctl/zooctl/internal/session"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/watch"
)

// outageReporter returns a function that tells the user, at growing intervals, why there is no server.
func outageReporter(a *App) func(why error) {
	var outage session.Outage
	return func(why error) {
		if outage.IsDue(why) {
			reportSession(a, session.Change{State: session.NoServer, Why: why, First: true})
		} else if why == nil {
			reportSession(a, session.Change{State: session.Connected})
		}
	}
}

// redialer returns a function that opens sessions with c. It waits for starting servers only the first time:
// a watcher repeats and reports what fails later.
func redialer(c ops.Config) watch.Dial {
	var hasDialed atomic.Bool
	if report := c.NoServer; report != nil {
		c.NoServer = func(why error) {
			if !hasDialed.Load() {
				report(why)
			}
		}
	}
	return func(ctx context.Context, seen int64) (*ops.Conn, error) {
		c.Seen = seen
		conn, err := ops.Dial(ctx, c)
		hasDialed.Store(true)
		c.StartTimeout, c.Starting = 0, nil
		return conn, err
	}
}
