//go:build unix && !darwin

package watchdog

import "time"

// unreportedGroups returns nil. Only on macOS does it search for a job whose watchdog was killed during
// startup. Linux needs no search, because the job's processes become children of the watchdog's owner.
func unreportedGroups(time.Time) []int { return nil }
