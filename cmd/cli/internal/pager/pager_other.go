//go:build !linux && !darwin

package pager

import "io"

const hasJobControl = false

func IsForegroundJob(io.Writer) bool { return false }
