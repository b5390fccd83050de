//go:build !unix

package ownprocess

import "os"

// Session returns the PID of the parent process, because this system has no terminal sessions.
func Session() int { return os.Getppid() }
