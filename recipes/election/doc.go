// Package election implements leader election. The leader is the first candidate in the wait queue at a path.
//
// To become a candidate, acquire a lock of kind [recipes.Latch], with the candidate's name as the data:
//
//	h, err := recipes.Acquire(ctx, conn, "/leaders/billing", recipes.LockOptions{Kind: recipes.Latch, Data: []byte("db2")})
//
// There is at most one leader at a time, even if some candidates use Curator's LeaderLatch. A leader learns
// that it has lost leadership before another candidate can take over. [Current] returns the leader, and
// [Follow] reports changes. Neither returns a stale leader, even if the connected server lags behind the
// others.
//
// [Resign] asks a leader to step down. To honor such requests, a leader runs its work with the context from
// [Term]. The next candidate takes over after that work has stopped.
package election
