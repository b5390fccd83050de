package recipelayout

import "context"

type namedRoundKey struct{}

// AsNamedRound returns a context under which a barrier's path is a named round. The root of the recipe is
// then the parent of that path.
func AsNamedRound(ctx context.Context) context.Context {
	return context.WithValue(ctx, namedRoundKey{}, true)
}

// IsNamedRound reports whether ctx comes from [AsNamedRound].
func IsNamedRound(ctx context.Context) bool { return ctx.Value(namedRoundKey{}) != nil }
