//go:build !linux && !darwin

package shell

const noFollow, noWait = 0, 0
