//go:build unix && !linux

package runner

// orphanTracker is a stub, because adopting orphaned processes is implemented only on Linux.
type adoption struct{}

func adoptOrphans(string) *adoption { return nil }
func (*adoption) begin(int)         {}
func (*adoption) end()              {}
func (*adoption) children() []int   { return nil }
func (*adoption) lacksProcfs() bool { return false }

func awaitDeath(int) {}

func startChild(start func() (pid int, err error)) (int, error) { return start() }
func forgetChild(int)                                           {}

// hasLowProcessLimit returns false: only Linux counts threads against the process limit.
func hasLowProcessLimit() bool { return false }
