// Package procfs reads the state of processes from Linux's /proc. It finds no processes on other systems, or if /proc
// belongs to another PID namespace, where the same PID names an unrelated process.
//
// This package must not import unicode, strings, bytes, fmt or reflect, which would delay the early
// initialization of recipes/runner/internal/watchdog.
package procfs

import (
	"os"
	"strconv"
	"sync"
)

var isAvailable = sync.OnceValue(func() bool {
	self, _ := os.Readlink("/proc/self")
	return self == strconv.Itoa(os.Getpid())
})

// IsAvailable reports whether /proc is mounted and belongs to this program's PID namespace.
func IsAvailable() bool { return isAvailable() }

// Path returns the path of the file /proc/PID/name.
func Path(pid int, name string) string { return "/proc/" + strconv.Itoa(pid) + "/" + name }

// Read returns the contents of /proc/PID/name, or nothing if the process is gone or hidden.
func Read(pid int, name string) []byte {
	if !IsAvailable() {
		return nil
	}
	text, _ := os.ReadFile(Path(pid, name))
	return text
}

// Environ returns a process's initial environment, or nil if it cannot be read.
func Environ(pid int) []string { return Split(Read(pid, "environ"), 0) }

// Status returns the value of a field in /proc/PID/status, or "" if there is none.
func Status(pid int, field string) string {
	prefix := field + ":\t"
	for _, line := range Split(Read(pid, "status"), '\n') {
		if len(line) >= len(prefix) && line[:len(prefix)] == prefix {
			return line[len(prefix):]
		}
	}
	return ""
}

// Ancestors returns the PIDs of this process's ancestors, nearest first. Without /proc, it returns only the parent.
func Ancestors() (pids []int) {
	for pid := os.Getppid(); pid > 0; {
		pids = append(pids, pid)
		stat, _ := ReadStat(pid) // a failure ends the list
		pid = stat.Parent
	}
	return pids
}

// Split splits the contents of a file at separator, and drops empty fields.
func Split(text []byte, separator byte) (fields []string) {
	start := 0
	for i := range len(text) + 1 {
		if i == len(text) || text[i] == separator {
			if i > start {
				fields = append(fields, string(text[start:i]))
			}
			start = i + 1
		}
	}
	return fields
}
