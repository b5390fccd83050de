package session

import "context"

// lifetime is a context value that indicates how long the session is needed. Each level below allows the
// session to be closed sooner. A level can be set only on a context that has the previous level, so both the
// main program and the individual command must opt in before a session is closed early.
type usage int

const (
	shared         usage = iota // the default: other code may keep using the session
	ownedByProgram              // set by OwnedByProgram
	oneShot                     // set by OneShot
	closeAfterRead              // set by LastRead
)

type usageKey struct{}

func usageOf(ctx context.Context) usage {
	u, _ := ctx.Value(usageKey{}).(usage)
	return u
}

// withLifetime returns a context with the given level if ctx has at least the preceding level. Otherwise it
// returns ctx unchanged.
func advance(ctx context.Context, to usage) context.Context {
	if usageOf(ctx) < to-1 {
		return ctx
	}
	return context.WithValue(ctx, usageKey{}, to)
}

// OwnedByProgram marks the sessions used with ctx as owned by the zooctl process, rather than by a Go caller
// that may keep using them.
func OwnedByProgram(ctx context.Context) context.Context { return advance(ctx, ownedByProgram) }

// OneShot marks the session as needed only for the work done with ctx. It has no effect without
// [OwnedByProgram]. If the session is closed early or expires, the next request opens a new one, at most
// once. The work must therefore not rely on ephemeral znodes or watches.
func OneShot(ctx context.Context) context.Context { return advance(ctx, oneShot) }

// IsOneShot reports whether [OneShot] is in effect.
func IsOneShot(ctx context.Context) bool { return usageOf(ctx) >= oneShot }

// LastRead saves a round trip by pipelining the close of a one-shot session after the first read with ctx.
// There is no equivalent for writes, because a server may reject the write and still execute the close.
func LastRead(ctx context.Context) context.Context { return advance(ctx, closeAfterRead) }

// IsLastRead reports whether [LastRead] is in effect.
func IsLastRead(ctx context.Context) bool { return usageOf(ctx) == closeAfterRead }
