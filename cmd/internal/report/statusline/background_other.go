//go:build !linux && !darwin

package statusline

import "os"

// IsBackgroundJob reports whether another process group owns the terminal.
func IsBackgroundJob(*os.File) bool { return false }

func wouldSuspend(*os.File) bool { return false }
