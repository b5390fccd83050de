//go:build !windows

package input

import (
	"strconv"

	"github.com/zooctl/zooctl/internal/sys/procfs"
)

// TerminalID identifies the terminal on which this process was started. All processes of one terminal session get the
// same ID, even if their streams are redirected. A process without a terminal gets an ID that no terminal has.
func TerminalID() string {
	leader := SessionLeader()
	id := strconv.Itoa(leader)

	// PIDs are reused, so add the leader's start time if /proc has it.
	if stat, ok := procfs.ReadStat(leader); ok {
		id += "-" + strconv.FormatUint(stat.StartTime, 10)
	}
	return id
}
