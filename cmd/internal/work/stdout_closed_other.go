//go:build !unix

package work

import "io"

// isStdoutClosed always returns false. No check is needed on this system, because writing to a closed stdout
// fails.
func isStdoutClosed(io.Writer) bool { return false }
