// Package testproc finds and inspects the processes that a test started, including those that left its
// process group.
package testproc

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
)

// Process is a running process.
type Process struct {
	PID         int
	CommandLine string // empty while the process is starting or exiting
}

// WithEnvironment lists the other processes whose environment contains text. Each variable is terminated by a
// NUL byte, so text can end with one to match a whole value. On Windows it returns nil.
func WithEnvironment(text string) (found []Process) {
	switch runtime.GOOS {
	case "darwin":
		return findWithPS(text)
	case "windows": // Wine would expose the host's /proc
		return nil
	}

	dirs, _ := filepath.Glob("/proc/[0-9]*") // fails for a bad pattern only
	for _, dir := range dirs {
		pid, _ := strconv.Atoi(filepath.Base(dir))               // the glob matches only PID directories
		environ, _ := os.ReadFile(filepath.Join(dir, "environ")) // empty if the process has exited
		if pid == os.Getpid() || !bytes.Contains(environ, []byte(text)) {
			continue
		}

		line, _ := os.ReadFile(filepath.Join(dir, "cmdline")) // also empty after the process exits
		found = append(found, Process{pid, strings.ReplaceAll(string(line), "\x00", " ")})
	}
	return found
}

// CountDescriptors returns how many files this process has open, on Linux and macOS.
func CountDescriptors() (int, error) {
	dir, err := os.Open("/dev/fd")
	if err != nil {
		return 0, err
	}
	defer dir.Close()
	names, err := dir.Readdirnames(-1) // os.ReadDir would stat the entries, which fails on macOS
	return len(names), err
}

// findWithPS is WithEnvironment for macOS, whose ps shows the environment after the command line. With System
// Integrity Protection it does not find Apple's own programs.
func findWithPS(text string) (found []Process) {
	ps := exec.Command("/bin/ps", "-axwwE", "-o", "pid=", "-o", "command=")
	ps.Env = []string{}   // so that it does not find itself
	out, _ := ps.Output() // on error, nothing is found
	for line := range strings.Lines(string(out)) {
		number, rest, _ := strings.Cut(strings.TrimSpace(line)+" ", " ")
		if pid, _ := strconv.Atoi(number); pid != os.Getpid() && strings.Contains(rest, strings.ReplaceAll(text, "\x00", " ")) {
			found = append(found, Process{pid, rest})
		}
	}
	return found
}
