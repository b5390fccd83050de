//go:build unix

package subprocess

import (
	"os"

	"golang.org/x/sys/unix"
)

// sharesTerminalWithCaller reports whether a keyboard signal is also meant for this program's caller. It is
// not if the terminal was created for this program, as by 'ssh -t' or 'docker run -t'.
func sharesTerminalWithCaller() bool {
	leader, err := unix.Getsid(0)
	return err != nil || leader != os.Getpid()
}
