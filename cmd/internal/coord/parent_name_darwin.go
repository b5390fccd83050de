package coord

import (
	"os"

	"golang.org/x/sys/unix"
)

// parentName returns the program name of the parent process, or "" if it is unknown.
func parentName() string {
	found, err := unix.SysctlKinfoProcSlice("kern.proc.pid", os.Getppid())
	if err != nil || len(found) == 0 {
		return ""
	}
	return unix.ByteSliceToString(found[0].Proc.P_comm[:])
}
