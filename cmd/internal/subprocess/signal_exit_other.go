//go:build !unix

package subprocess

func sharesTerminalWithCaller() bool { return true }
