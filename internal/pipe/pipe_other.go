//go:build !unix

// Package pipe finds out, without a write, that the reader of an output has gone.
package pipe

import "io"

// ReaderIsGone returns false: this system cannot tell.
func ReaderIsGone(io.Writer) bool { return false }
