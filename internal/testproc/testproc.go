// Package testproc finds the processes that a test has caused, also those that have left its process group.
package testproc

import (
	"bytes"
	"os"
	"path/filepath"
	"strconv"
	"strings"
)

// Process is a running process.
type Process struct {
	PID         int
	CommandLine string // empty while the process starts or ends
}

// WithEnvironment lists the other processes that have text in their environment, where a NUL ends each
// variable. Without /proc it finds none.
func WithEnvironment(text string) (found []Process) {
	dirs, _ := filepath.Glob("/proc/[0-9]*") // fails for a bad pattern only
	for _, dir := range dirs {
		pid, _ := strconv.Atoi(filepath.Base(dir))               // the pattern has digits
		environ, _ := os.ReadFile(filepath.Join(dir, "environ")) // empty for a process that has ended
		if pid == os.Getpid() || !bytes.Contains(environ, []byte(text)) {
			continue
		}
		line, _ := os.ReadFile(filepath.Join(dir, "cmdline")) // the same
		found = append(found, Process{pid, strings.ReplaceAll(string(line), "\x00", " ")})
	}
	return found
}
