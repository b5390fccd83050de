//go:build unix && !linux

package runner

// adoption does nothing: only on Linux can a process other than the first adopt orphans.
type adoption struct{}

func adoptOrphans(string) *adoption { return nil }
func (*adoption) begin(int)         {}
func (*adoption) end()              {}
func (*adoption) children() []int   { return nil }

func startChild(start func() (pid int, err error)) (int, error) { return start() }
func forgetChild(int)                                           {}
