//go:build unix

package subprocess

import (
	"os"

	"golang.org/x/sys/unix"
)

// sharesTerminalWithCaller reports whether a key concerns the caller of this program too. It does not if the
// terminal was made for this program, as by 'ssh -t' or 'docker run -t'.
func sharesTerminalWithCaller() bool {
	leader, err := unix.Getsid(0)
	return err != nil || leader != os.Getpid()
}
