//go:build !unix && !windows

package runner

import (
	"context"

	"github.com/zooctl/zooctl/ops"
)

// Run returns ErrUnsupported: without process groups it cannot detect the end of a command's last process, so
// a lock would protect nothing.
func Run(context.Context, Command, Lease) (Outcome, error) { return Outcome{}, ErrUnsupported }

// Supported reports whether Run can run commands on this system.
func Supported() bool { return false }

// DismissGuard does nothing, because this system has no watchdog (guard) process.
func DismissGuard(*ops.Conn) {}

// PrepareGuard does nothing, because this system has no watchdog (guard) process.
func PrepareGuard() (stop func()) { return func() {} }

// Guard returns ErrUnsupported.
func Guard(*ops.Conn) error { return ErrUnsupported }
