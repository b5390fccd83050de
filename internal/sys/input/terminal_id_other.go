//go:build !windows

package input

import (
	"os"
	"strconv"
	"strings"
)

// TerminalID identifies the terminal on which this process was started. All processes of one terminal session get the
// same ID, even if their streams are redirected. A process without a terminal gets an ID that no terminal has.
func TerminalID() string {
	leader := strconv.Itoa(SessionLeader())

	// PIDs are reused, so add the leader's start time if /proc has it. The fields are counted from the end of the
	// command name, which may contain spaces.
	const startTime = 19
	stat, _ := os.ReadFile("/proc/" + leader + "/stat")
	fields := strings.Fields(string(stat)[strings.LastIndexByte(string(stat), ')')+1:])
	if len(fields) <= startTime {
		return leader
	}
	return leader + "-" + fields[startTime]
}
