//go:build !linux && !darwin

package shell

// These flags for opening the history file are used only on Linux and macOS.
const noFollow, noWait = 0, 0
