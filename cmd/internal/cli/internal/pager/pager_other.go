//go:build !linux && !darwin

package pager

import "io"

const hasJobControl = false

// IsForegroundJob always returns false, because zooctl supports no job control on this system.
func IsForegroundJob(io.Writer) bool { return false }
