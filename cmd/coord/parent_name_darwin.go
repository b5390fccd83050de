package coord

import (
	"os"

	"golang.org/x/sys/unix"
)

// parentName returns the program name of the parent process, or "" if it is unknown.
func parentName() string {
	parent, err := unix.SysctlKinfoProc("kern.proc.pid", os.Getppid())
	if err != nil {
		return ""
	}
	return unix.ByteSliceToString(parent.Proc.P_comm[:])
}
