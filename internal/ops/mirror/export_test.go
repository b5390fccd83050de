package mirror

import (
	"maps"
	"slices"
	"time"
)

// SetRestoreTime shortens the wait for a restore.
func (r *Retainer) SetRestoreTime(d time.Duration) { r.restoreTime = d }

// Problems returns the current problems, sorted by file name.
func (m *Mirror) Problems() []Problem {
	var all []Problem
	for _, name := range slices.Sorted(maps.Keys(m.problems)) {
		if p := m.problems[name]; !m.isCausedByParent(p) {
			all = append(all, p)
		}
	}
	return all
}
