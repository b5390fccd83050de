//go:build !linux && !darwin

package shell

// These flags for opening the history file are used only on Linux and macOS.
const openNoFollow, openNonBlock = 0, 0
