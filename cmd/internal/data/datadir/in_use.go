package datadir

import (
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
)

// WriterPID returns the process id of a server that has the newest log open, or 0. It needs Linux, and the
// permission to see that process.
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
			target, _ := os.Readlink(fd) // it may be closed by now
			return filepath.Base(target) == filepath.Base(log) && sameFile(fd, log)
		}
		if slices.ContainsFunc(open, isLog) {
			pid, _ := strconv.Atoi(filepath.Base(process))
			return pid
		}
	}
	return 0
}
