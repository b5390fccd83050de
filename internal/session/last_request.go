package session

import "context"

// A command saves a round trip if the close of its session travels behind its last request. Three parties must agree
// to that, each by marking a context: the program, the command, and the code that sends the request.
type usage int

const (
	shared usage = iota
	ownedByProgram
	disposable
	endsAtRead
	endsAtWrite
)

type usageKey struct{}

func usageOf(ctx context.Context) usage {
	u, _ := ctx.Value(usageKey{}).(usage)
	return u
}

// advance marks ctx with to if it has at least the mark from.
func advance(ctx context.Context, from, to usage) context.Context {
	if usageOf(ctx) < from {
		return ctx
	}
	return context.WithValue(ctx, usageKey{}, to)
}

// OwnedByProgram says that the sessions under ctx end with the program: no caller in Go keeps one.
func OwnedByProgram(ctx context.Context) context.Context { return advance(ctx, shared, ownedByProgram) }

// Disposable says that the session serves only the work under ctx, if the program owns it.
func Disposable(ctx context.Context) context.Context { return advance(ctx, ownedByProgram, disposable) }

// IsDisposable reports whether [Disposable] has had an effect.
func IsDisposable(ctx context.Context) bool { return usageOf(ctx) >= disposable }

// LastRead lets a disposable session end behind the first read under ctx. If more requests follow after all, they get
// a new session, so the caller must need neither its ephemeral znodes nor its watches.
func LastRead(ctx context.Context) context.Context { return advance(ctx, disposable, endsAtRead) }

// LastWrite is [LastRead] for the first write. If the reply is lost, the caller must be able to find out the outcome
// with a new session.
func LastWrite(ctx context.Context) context.Context { return advance(ctx, disposable, endsAtWrite) }

// EndsAt reports whether the session ends behind a write, or a read, under ctx.
func EndsAt(ctx context.Context, write bool) bool {
	if write {
		return usageOf(ctx) == endsAtWrite
	}
	return usageOf(ctx) == endsAtRead
}
