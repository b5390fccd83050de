package procfs

import "strconv"

// Stat holds the fields of /proc/PID/stat that zooctl uses.
type Stat struct {
	Name      string
	State     byte // of the main thread, as ps shows it
	Parent    int
	Group     int
	Threads   int
	StartTime uint64 // in clock ticks since the machine booted
	Stack     uint64 // the address of the bottom of the stack
	IsFork    bool   // the process has not called exec

	// In these sets of signals, bit 0 stands for signal 1.
	Blocked, Ignored, Caught uint64
}

// IsZombie reports whether the process has exited but has not been reaped.
func (s Stat) IsZombie() bool {
	return (s.State == 'Z' || s.State == 'X') && s.Threads <= 1 // other threads can outlive the main one
}

// ReadStat reads /proc/PID/stat. It returns false if the process is gone or hidden.
func ReadStat(pid int) (Stat, bool) { return parseStat(Read(pid, "stat")) }

// The positions of fields in /proc/PID/stat, counted from the end of the process name.
const (
	stateField     = 0
	parentField    = 1
	groupField     = 2
	flagsField     = 6
	threadsField   = 17
	startTimeField = 19
	stackField     = 25
	blockedField   = 29
	ignoredField   = 30
	caughtField    = 31
)

// forkedWithoutExec is the kernel's flag PF_FORKNOEXEC.
const forkedWithoutExec = 0x40

func parseStat(text []byte) (Stat, bool) {
	open, end := -1, -1 // the name is in parentheses, and may itself contain parentheses
	for i, b := range text {
		if b == '(' && open < 0 {
			open = i
		} else if b == ')' {
			end = i
		}
	}
	if open < 1 || end < open {
		return Stat{}, false
	}

	fields := Split(text[end+1:], ' ')
	if len(fields) <= caughtField {
		return Stat{}, false
	}
	number := func(i int) uint64 {
		// Some fields are -1 while a process is being reaped. They become 0.
		n, _ := strconv.ParseUint(fields[i], 10, 64)
		return n
	}

	return Stat{
		Name:      string(text[open+1 : end]),
		State:     fields[stateField][0],
		Parent:    int(number(parentField)),
		Group:     int(number(groupField)),
		Threads:   int(number(threadsField)),
		StartTime: number(startTimeField),
		Stack:     number(stackField),
		IsFork:    number(flagsField)&forkedWithoutExec != 0,
		Blocked:   number(blockedField),
		Ignored:   number(ignoredField),
		Caught:    number(caughtField),
	}, true
}
