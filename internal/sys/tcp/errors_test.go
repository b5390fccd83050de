package tcp

import (
	"net"
	"os"
	"syscall"
	"testing"
)

func TestSocketErrorsAreClassifiedByUnixAndWindowsErrorCodes(t *testing.T) {
	for errno, want := range map[syscall.Errno][3]bool{
		syscall.ECONNREFUSED: {true, false, false},
		10061:                {true, false, false},
		syscall.ECONNRESET:   {false, true, false},
		10053:                {false, true, false},
		10054:                {false, true, false},
		syscall.EADDRINUSE:   {false, false, true},
		10048:                {false, false, true},
		syscall.ETIMEDOUT:    {},
		10060:                {},
	} {
		err := &net.OpError{Op: "dial", Err: os.NewSyscallError("connectex", errno)}
		if got := [3]bool{IsRefused(err), IsReset(err), IsAddrInUse(err)}; got != want {
			t.Errorf("error %d: refused, reset, in use are %v, want %v", errno, got, want)
		}
	}
}
