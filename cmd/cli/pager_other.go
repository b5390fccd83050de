//go:build !linux && !darwin

package cli

import "io"

const hasJobControl = false

func isForegroundJob(io.Writer) bool { return false }
