//go:build !linux && !darwin

package waitreason

import "os"

func isBackgroundJob(*os.File) bool { return false }
