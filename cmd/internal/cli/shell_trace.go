package cli

import (
	"io"
	"sync/atomic"
)

// traceSwitch is the trace output of a shell's sessions. A session outlives the command that opened it, so each
// command redirects the trace according to its own --trace flag.
type traceSwitch struct{ out atomic.Pointer[io.Writer] }

func (s *traceSwitch) Write(b []byte) (int, error) {
	if out := s.out.Load(); out != nil {
		return (*out).Write(b)
	}
	return len(b), nil
}

// redirect sends the trace to out if enabled is set, and discards it otherwise.
func (s *traceSwitch) redirect(out io.Writer, enabled bool) {
	if enabled {
		s.out.Store(&out)
	} else {
		s.out.Store(nil)
	}
}

// save returns a function that restores the current destination.
func (s *traceSwitch) save() (restore func()) {
	out := s.out.Load()
	return func() { s.out.Store(out) }
}
