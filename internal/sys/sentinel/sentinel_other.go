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

// Finish returns 0.
func (*Sentinel) Finish() syscall.Signal { return 0 }
