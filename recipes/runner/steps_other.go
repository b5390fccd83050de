//go:build !linux

package runner

// TrackSteps returns [Steps] that find no process, because the search needs Linux's /proc.
func TrackSteps(int, func(env []string) bool) Steps { return noSteps{} }

type noSteps struct{}

func (noSteps) Running() bool          { return false }
func (noSteps) OutliveScript() bool    { return false }
func (noSteps) Freeze()                {}
func (noSteps) Terminate(first func()) { first() }
