package counter

import (
	"context"
	"time"

	"github.com/zooctl/zooctl/internal/zk/reserve"
	"github.com/zooctl/zooctl/ops"
)

// pauseInterval is the number of updates after which a busy Conn pauses for a round trip. If it wrote once in every
// round trip, a client with a longer round trip could never complete a compare-and-set.
const pauseInterval = 8

// turn orders one call of Add among the concurrent calls on its Conn, of whose writes only one could succeed.
//
// A call reads the value after taking its turn, because the previous call's result may predate a change that was
// complete before this call began. It normally ends its turn just before its write. A server replies in order, so the
// next call's read sees that write without waiting for its reply. If the read overtakes the write, the next call's own
// write fails. That call then takes a second turn, which it keeps until it is done.
type turn struct {
	conn *ops.Conn
	name string // the name that the calls reserve

	reserved *reserve.Name // nil while the call does not have the turn
	count    int           // number of turns that the call has taken
	waited   bool          // another call had the turn when this one asked for it
}

// newTurn returns a turn for the counter at path.
func newTurn(conn *ops.Conn, path string) *turn {
	// The name is not a valid path, so it cannot be in use for an ephemeral znode.
	return &turn{conn: conn, name: path + "//add"}
}

// take waits for the turn, unless the call already has it. If ctx is done first, the caller's next read reports that,
// with the same error as for a call that did not wait.
//
// If calls arrive faster than they finish, a strict order of arrival would give each call its turn just before its
// deadline, and all of them would fail. A call that has used up most of its time therefore goes to the end of the
// line, behind the calls that can still finish.
func (t *turn) take(ctx context.Context) {
	if t.reserved != nil {
		return
	}

	t.count++
	t.reserved = reserve.Try(t.conn, t.name)
	t.waited = t.reserved == nil

	for t.reserved == nil && ctx.Err() == nil {
		early, cancel := withMostOfTheTime(ctx)
		t.reserved, _ = reserve.Await(early, t.conn, t.name) // it fails only if early is done
		cancel()
	}
}

// withMostOfTheTime returns a context that has three quarters of the time that ctx has left.
func withMostOfTheTime(ctx context.Context) (context.Context, context.CancelFunc) {
	deadline, hasDeadline := ctx.Deadline()
	if !hasDeadline || time.Until(deadline) <= time.Millisecond {
		return context.WithCancel(ctx)
	}
	return context.WithTimeout(ctx, time.Until(deadline)/4*3)
}

// beforeWrite ends the turn if the next call's read may follow a write to the given version of the znode.
func (t *turn) beforeWrite(version int32) {
	mustPause := t.waited && version%pauseInterval == 0
	if t.count == 1 && !mustPause {
		t.end()
	}
}

// end ends the turn, if the call has it.
func (t *turn) end() {
	if t.reserved != nil {
		t.reserved.Free()
		t.reserved = nil
	}
}
