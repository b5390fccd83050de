package datadir

import (
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
)

// WriterPID returns the PID of a Java process that has the newest log open, or 0 if it finds none. It
// searches /proc, so it works only on Linux and only for processes that the user may inspect.
func (d *Dir) WriterPID() int {
	if len(d.logs) == 0 || runtime.GOOS != "linux" {
		return 0
	}
	log := d.logs[len(d.logs)-1].Path
	names, _ := filepath.Glob("/proc/[0-9]*/comm") // the pattern is well-formed
	for _, name := range names {
		if program, _ := os.ReadFile(name); string(program) != "java\n" {
			continue
		}
		process := filepath.Dir(name)
		open, _ := filepath.Glob(process + "/fd/*")
		isLog := func(fd string) bool {
			target, _ := os.Readlink(fd) // the descriptor may have been closed since the Glob
			return filepath.Base(target) == filepath.Base(log) && sameFile(fd, log)
		}
		if slices.ContainsFunc(open, isLog) {
			pid, _ := strconv.Atoi(filepath.Base(process))
			return pid
		}
	}
	return 0
}
