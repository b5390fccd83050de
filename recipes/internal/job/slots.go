package job

import (
	"slices"
	"sync"
)

// Slots assigns a distinct slot number to each of a worker's running commands. The zero value is ready to
// use.
type Slots struct {
	Backlog Backlog // while it is blocked, no slot may start an attempt

	mu   sync.Mutex
	used []bool
}

// Acquire reserves the lowest free slot number, starting at 1. Calling release frees the number.
func (s *Slots) Acquire() (slot int, release func()) {
	s.mu.Lock()
	defer s.mu.Unlock()

	i := slices.Index(s.used, false)
	if i < 0 {
		i, s.used = len(s.used), append(s.used, false)
	}
	s.used[i] = true

	return i + 1, func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.used[i] = false
	}
}
