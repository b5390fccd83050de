//go:build !windows

package cmd

// enableEscapes does nothing, because terminals on this system always interpret escape sequences.
func enableEscapes() (restore func()) { return func() {} }
