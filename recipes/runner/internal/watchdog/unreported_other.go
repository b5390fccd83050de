//go:build unix && !darwin

package watchdog

import "time"

// unreportedGroups returns nil. On Linux, the owner adopts a job whose watchdog was killed.
func unreportedGroups(time.Time) []int { return nil }
