package datadir

import (
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
)

// currentLogs returns the listed logs, followed by those that a running server has created since the listing.
//
// A server begins a snapshot and a new log at about the same time, so a listing can have the snapshot but not the
// log. The finished snapshot then has later changes than the listed logs, which looks like data loss. The logs must
// therefore be listed again after the snapshots have been read.
func (d *Dir) currentLogs() []File {
	if d.isSingleFile() || d.spool != nil {
		return d.logs
	}
	current, err := listFiles(d.logDir)
	if err != nil { // the directory may not exist, and the first listing is still valid
		return d.logs
	}

	added := current.logs
	if len(d.logs) > 0 {
		newest := d.logs[len(d.logs)-1]
		added = slices.DeleteFunc(added, func(f File) bool { return f.Zxid <= newest.Zxid })
	}
	return slices.Concat(d.logs, added)
}

// WriterPID returns the PID of a Java process that has the newest log open, or 0 if it finds none. It
// searches /proc, so it works only on Linux and only for processes that the user may inspect.
func (d *Dir) WriterPID() int {
	logs := d.currentLogs()
	if len(logs) == 0 || runtime.GOOS != "linux" {
		return 0
	}

	log := logs[len(logs)-1].Path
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
