package zpath

import "context"

type orderKey struct{}

// WithOrder returns a context in which a scan visits children in the order of compare, and not of their bytes.
func WithOrder(ctx context.Context, compare func(x, y string) int) context.Context {
	return context.WithValue(ctx, orderKey{}, compare)
}

// OrderOf returns the function of [WithOrder], or nil.
func OrderOf(ctx context.Context) func(x, y string) int {
	compare, _ := ctx.Value(orderKey{}).(func(x, y string) int)
	return compare
}
