//go:build !linux && !darwin && !windows

package shell

import "context"

// Interactive reads lines from a terminal and runs them. On this system there is no line editor.
func (s *Shell) Interactive(ctx context.Context) int {
	s.history, s.interactive = openHistory(s.History, s.warnNoHistory), true
	return s.runWithoutEditor(ctx)
}
