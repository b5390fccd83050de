//go:build unix && !darwin

package watchdog

import "time"

// unreportedGroups returns nothing. On Linux, the owner adopts a job whose guard was killed.
func unreportedGroups(time.Time) []int { return nil }
