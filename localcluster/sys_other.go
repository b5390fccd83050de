//go:build !linux && !darwin

package localcluster

import (
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"runtime"
)

func supported() error {
	return fmt.Errorf("%w: local clusters need Linux or macOS, this is %s; --servers works with an ensemble elsewhere", ErrNotHere, runtime.GOOS)
}

// Local clusters are not supported on this system, so these functions are never called.

func detach(*exec.Cmd)                      {}
func killWithParent(*exec.Cmd)              {}
func terminate(p *os.Process) error         { return p.Kill() }
func suspend(*os.Process) error             { return supported() }
func resumeProcess(*os.Process) error       { return supported() }
func isSuspended(int) bool                  { return false }
func peerUID(*net.UnixConn) (int, error)    { return 0, supported() }
func closeInherited()                       {}
func reservePort(string) (io.Closer, error) { return nil, supported() }
