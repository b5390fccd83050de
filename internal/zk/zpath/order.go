package zpath

import "context"

type orderKey struct{}

// WithOrder returns a context that makes scans sort siblings with compare instead of in byte order.
func WithOrder(ctx context.Context, compare func(x, y string) int) context.Context {
	return context.WithValue(ctx, orderKey{}, compare)
}

// OrderOf returns the comparison function set by [WithOrder], or nil.
func OrderOf(ctx context.Context) func(x, y string) int {
	compare, _ := ctx.Value(orderKey{}).(func(x, y string) int)
	return compare
}
