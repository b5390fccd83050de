//go:build unix && !linux

package ops

import "golang.org/x/sys/unix"

// clock includes the time when the machine sleeps on macOS; on other systems that depends on the kernel.
const clock = unix.CLOCK_MONOTONIC
