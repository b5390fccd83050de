package session

import "context"

// usage says who depends on the session under a context. Each value needs the one before it, so that the program and
// the command must both agree before a session is given up.
type usage int

const (
	shared usage = iota
	ownedByProgram
	disposable
	endsAtRead
)

type usageKey struct{}

func usageOf(ctx context.Context) usage {
	u, _ := ctx.Value(usageKey{}).(usage)
	return u
}

// advance marks ctx with to if it has at least the mark before that.
func advance(ctx context.Context, to usage) context.Context {
	if usageOf(ctx) < to-1 {
		return ctx
	}
	return context.WithValue(ctx, usageKey{}, to)
}

// OwnedByProgram says that the sessions under ctx end with the program: no caller in Go keeps one.
func OwnedByProgram(ctx context.Context) context.Context { return advance(ctx, ownedByProgram) }

// Disposable says that the session serves only the work under ctx, if the program owns it. If the session ends, the
// next request gets a new one, once. So the work must need neither ephemeral znodes nor watches.
func Disposable(ctx context.Context) context.Context { return advance(ctx, disposable) }

// IsDisposable reports whether [Disposable] has had an effect.
func IsDisposable(ctx context.Context) bool { return usageOf(ctx) >= disposable }

// LastRead saves a round trip: the close of a disposable session travels behind the first read under ctx. There is no
// such mark for a write, which a server may refuse while it carries out the close.
func LastRead(ctx context.Context) context.Context { return advance(ctx, endsAtRead) }

// IsLastRead reports whether [LastRead] has had an effect.
func IsLastRead(ctx context.Context) bool { return usageOf(ctx) == endsAtRead }
