//go:build unix && !linux

package hold

import (
	"context"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/zooctl/zooctl/internal/await"
)

// minWaiterOpenTime is how long a process must keep the lock file open to count as a waiter. [Check] closes the file
// much sooner.
const minWaiterOpenTime = 200 * time.Millisecond

// hasFlockWaiter reports whether another process keeps f open. This is an approximation, because the OS does not
// expose who is waiting for an flock.
func hasFlockWaiter(ctx context.Context, f *os.File) bool {
	before := otherPIDsWithFileOpen(ctx, f)
	return len(before) > 0 && await.Sleep(ctx, minWaiterOpenTime) &&
		slices.ContainsFunc(otherPIDsWithFileOpen(ctx, f), func(pid string) bool { return slices.Contains(before, pid) })
}

func otherPIDsWithFileOpen(ctx context.Context, f *os.File) []string {
	lsof, err := exec.LookPath("lsof")
	if err != nil {
		lsof = "/usr/sbin/lsof" // this directory is not in cron's PATH
	}
	pids, _ := exec.CommandContext(ctx, lsof, "-t", "--", f.Name()).Output() // on error, report no readers
	return slices.DeleteFunc(strings.Fields(string(pids)), func(pid string) bool { return pid == strconv.Itoa(os.Getpid()) })
}
