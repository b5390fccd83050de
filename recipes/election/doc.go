// Package election implements leader election. Most programs need only [Run], which campaigns and calls a
// function while the candidate is the leader. [Current] returns the leader, and [Follow] reports changes.
//
// The leader is the first candidate in the wait queue at a path.
// There is at most one leader at a time, even if some candidates use Curator or kazoo. A leader learns
// that it has lost leadership before another candidate can take over, unless its process is paused or another
// client ends its session.
//
// Current and Follow never return a stale leader, even if the connected server lags behind the others.
//
// For options such as a wait limit, acquire a lock of kind [recipes.Latch], with the candidate's name as the data.
// The leader must then run its work with a context that combines [recipes.Held.Context] and [Term]:
//
//	h, err := recipes.Acquire(ctx, conn, "/leaders/billing", recipes.LockOptions{Kind: recipes.Latch, Data: []byte("db2")})
//	if err != nil {
//		return err
//	}
//	defer h.Release(ctx)
//	term, stop := election.Term(h.Context(ctx), conn, h.Node())
//	defer stop()
//	return work(term, h.Fence())
//
// That context is canceled when leadership is lost, and when [Resign] asks the leader to step down. After such a
// request, the next candidate takes over once the leader has called Release.
package election
