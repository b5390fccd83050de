//go:build !linux && !darwin && !windows

package localcluster

import (
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"runtime"
	"syscall"
)

func supported() error {
	return fmt.Errorf("%w: local clusters need Linux, macOS or Windows, this is %s; --servers works with an ensemble elsewhere", ErrNotHere, runtime.GOOS)
}

// Local clusters are not supported on this system, so these functions are never called.

const inheritsFiles = true

func detachAttrs() []*syscall.SysProcAttr      { return nil }
func exitWithSupervisor(*exec.Cmd, bool) error { return supported() }
func terminate(*process) error                 { return supported() }
func suspend(*os.Process) error                { return supported() }
func resumeProcess(*os.Process) error          { return supported() }
func isSuspended(int) bool                     { return false }
func peerUID(*net.UnixConn) (int, error)       { return 0, supported() }
func closeInherited()                          {}
func reservePort(string) (io.Closer, error)    { return nil, supported() }
