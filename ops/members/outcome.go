package members

import (
	"context"
	"errors"
	"math"
	"slices"
	"time"

	"github.com/zooctl/zooctl/internal/errtext"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/health"
)

// outcomeTimeout bounds the wait for a change that is under way when the connection is lost.
const outcomeTimeout = time.Minute

// outcome finds out whether the change was made, and returns the members if so. If it cannot find
// out, it returns the error unknown.
func (c *Change) outcome(ctx context.Context, conn *ops.Conn, unknown error) (*health.Members, error) {
	ctx, cancel := context.WithTimeout(ctx, outcomeTimeout)
	defer cancel()
	if conn.Err() != nil && c.Redial != nil {
		var err error
		if conn, err = c.Redial(ctx); err != nil {
			return nil, unknown
		}
		defer func() { _ = conn.Close() }() // it holds nothing
	}
	if !c.awaitIdle(ctx, conn) {
		return nil, unknown
	}
	now, err := read(ctx, conn)
	if err != nil {
		return nil, unknown
	}
	if !c.isMade(now) {
		return nil, &ops.Error{Op: "reconfig", Err: errtext.New(ops.ErrConnLost, "the connection was lost, and the members are unchanged")}
	}
	return now, nil
}

// awaitIdle waits until no reconfiguration is in progress. It returns false if ctx or the session ends.
func (c *Change) awaitIdle(ctx context.Context, conn *ops.Conn) bool {
	// No configuration has this version. The servers refuse the request, and say whether another is under way.
	const impossibleVersion = math.MaxInt64
	for first := true; ; first = false {
		_, err := conn.Reconfig(ctx, "", "0", impossibleVersion)
		if errors.Is(err, ops.ErrBadVersion) {
			return true
		}
		if first {
			c.warn("the connection was lost with the change under way; waiting for its end")
		}
		if conn.Err() != nil || !ops.Pause(ctx, 10*ops.RetryPause) {
			return false
		}
	}
}

// isMade reports whether the members include the change.
func (c *Change) isMade(now *health.Members) bool {
	for _, id := range c.leaving {
		if slices.ContainsFunc(now.Servers, withID(id)) && !slices.ContainsFunc(c.joining, withID(id)) {
			return false
		}
	}
	for _, want := range c.joining {
		i := slices.IndexFunc(now.Servers, withID(want.ID))
		if i < 0 || now.Servers[i].Peer != want.Peer || now.Servers[i].Observer != want.Observer {
			return false
		}
	}
	return true
}
