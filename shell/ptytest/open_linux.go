package ptytest

import (
	"os"
	"strconv"

	"golang.org/x/sys/unix"
)

// ioctlUnreadBytes is the ioctl that returns the number of unread bytes.
const ioctlUnreadBytes = unix.TIOCINQ

// open returns both ends of a new pseudo-terminal. It avoids pty.Open, which passes a pointer to the terminal
// number as a uintptr. If the stack moves during that call, the number stays 0, and pty.Open opens
// /dev/pts/0, which belongs to another test.
func open() (master, tty *os.File, err error) {
	if master, err = os.OpenFile("/dev/ptmx", os.O_RDWR|unix.O_NOCTTY, 0); err != nil {
		return nil, nil, err
	}
	var number uint32
	if err = unix.IoctlSetPointerInt(int(master.Fd()), unix.TIOCSPTLCK, 0); err == nil {
		number, err = unix.IoctlGetUint32(int(master.Fd()), unix.TIOCGPTN)
	}
	if err == nil {
		tty, err = os.OpenFile("/dev/pts/"+strconv.Itoa(int(number)), os.O_RDWR|unix.O_NOCTTY, 0)
	}
	if err != nil {
		_ = master.Close()
		return nil, nil, err
	}
	return master, tty, nil
}
