//go:build unix

package sentinel

import "github.com/zooctl/zooctl/internal/sys/procfs"

// isAsleep reports whether /proc shows that a shell sentinel is waiting for input. A signal wakes the sentinel before
// the sender's call returns, so a sentinel that is asleep has none pending.
func (s *Sentinel) isAsleep() bool {
	stat, _ := procfs.ReadStat(s.PID)
	return stat.Name == "sh" && stat.State == 'S'
}
