// Package eventually provides the program with which test scripts wait for a condition:
//
//	eventually [-p PID] COMMAND ARG…
//	eventually [-p PID] 'SHELL CODE'
//
// It repeats the command until it succeeds. It fails and prints the command after [testwait.Timeout], or as soon
// as the process PID has exited. The program is a shell script, which starts much faster than a test binary.
package eventually

import (
	_ "embed"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/zooctl/zooctl/internal/testutil/testwait"
)

//go:embed eventually.sh
var source string

// Install writes the program to dir. Call it before other goroutines start processes. A concurrent fork would
// inherit the open file, and running the program could then fail with "text file busy".
func Install(dir string) error {
	return os.WriteFile(filepath.Join(dir, "eventually"), []byte(withTimeout(testwait.Timeout)), 0o700)
}

func withTimeout(timeout time.Duration) string {
	return strings.Replace(source, "@SECONDS@", strconv.Itoa(int(timeout.Seconds())), 1)
}
