//go:build unix && !linux

package sentinel

import "syscall"

const (
	canFork       = false
	dismissSignal = 0
)

func startFork(Options) (*Sentinel, error) { return nil, syscall.ENOSYS }
