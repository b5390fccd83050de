//go:build !unix

package sentinel

import (
	"errors"
	"syscall"
)

// Sentinel is not supported on this system.
type Sentinel struct{}

// Start always fails.
func Start(Options) (*Sentinel, error) { return nil, errors.ErrUnsupported }

// IsUnsignalled returns true.
func (*Sentinel) IsUnsignalled() bool { return true }

// Finish returns 0.
func (*Sentinel) Finish() syscall.Signal { return 0 }
