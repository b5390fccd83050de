package session

import "context"

// FenceKey is the context key under which ops.Fence and ops.FenceAt store their locks.
type FenceKey struct{}

// WithoutFence returns a context whose writes do not depend on the locks in ctx. Use it only to give back what
// the caller itself has created. Any other write must fail once the fence is lost.
func WithoutFence(ctx context.Context) context.Context {
	return context.WithValue(ctx, FenceKey{}, nil)
}
