package session

import "context"

// lifetime is a context value that indicates how long the session is needed. Each level below allows the
// session to be closed sooner. A level can be set only on a context that has the previous level, so both the
// main program and the individual command must opt in before a session is closed early.
type lifetime int

const (
	shared         lifetime = iota // the default: other code may keep using the session
	ownedByProgram                 // set by OwnedByProgram
	oneShot                        // set by OneShot
	closeAfterRead                 // set by CloseAfterRead
)

type lifetimeKey struct{}

func lifetimeOf(ctx context.Context) lifetime {
	u, _ := ctx.Value(lifetimeKey{}).(lifetime)
	return u
}

// withLifetime returns a context with the given level if ctx has at least the preceding level. Otherwise it
// returns ctx unchanged.
func withLifetime(ctx context.Context, to lifetime) context.Context {
	if lifetimeOf(ctx) < to-1 {
		return ctx
	}
	return context.WithValue(ctx, lifetimeKey{}, to)
}

// OwnedByProgram marks the sessions used with ctx as owned by the zooctl process, rather than by a Go caller
// that may keep using them.
func OwnedByProgram(ctx context.Context) context.Context { return withLifetime(ctx, ownedByProgram) }

// IsOwnedByProgram reports whether [OwnedByProgram] is in effect.
func IsOwnedByProgram(ctx context.Context) bool { return lifetimeOf(ctx) >= ownedByProgram }

// SharedWithJobs undoes [OwnedByProgram], for a wait on a session under which jobs may be running.
func SharedWithJobs(ctx context.Context) context.Context { return withLifetime(ctx, shared) }

// OneShot marks the session as needed only for the work done with ctx. It has no effect without
// [OwnedByProgram]. If the session is closed early or expires, the next request opens a new one, at most
// once. The work must therefore not rely on ephemeral znodes or watches.
func OneShot(ctx context.Context) context.Context { return withLifetime(ctx, oneShot) }

// IsOneShot reports whether [OneShot] is in effect.
func IsOneShot(ctx context.Context) bool { return lifetimeOf(ctx) >= oneShot }

// CloseAfterRead saves a round trip by pipelining the close of a one-shot session after the first batch of reads
// with ctx. There is no equivalent for writes, because a server may reject the write and still execute the close.
func CloseAfterRead(ctx context.Context) context.Context { return withLifetime(ctx, closeAfterRead) }

// ClosesAfterRead reports whether [CloseAfterRead] is in effect.
func ClosesAfterRead(ctx context.Context) bool { return lifetimeOf(ctx) == closeAfterRead }
