//go:build unix && !linux

package runner

// adoption does nothing: only on Linux can a process other than PID 1 adopt orphans.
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
