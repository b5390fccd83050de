package scripttest

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/rogpeppe/go-internal/testscript"
)

// patience is how long a script may take. The longest need ten seconds on a quiet machine.
const patience = 3 * time.Minute

// endIfStuck makes a stuck script fail alone, with its log and a list of its processes. testscript only
// signals the process that it has started, and then waits for all that share its output.
func endIfStuck(env *testscript.Env) {
	mark := "WORK=" + env.WorkDir
	ended, stopped := make(chan struct{}), make(chan struct{})
	var report strings.Builder
	go func() {
		defer close(stopped)
		// Go programs print their stacks on SIGQUIT.
		for wait, signal := patience, syscall.SIGQUIT; ; wait, signal = time.Second, syscall.SIGKILL {
			select {
			case <-ended:
				return
			case <-time.After(wait):
			}
			for _, pid := range marked(mark) {
				fmt.Fprintf(&report, "\n%v: %d %s", signal, pid, commandLine(pid))
				if p, err := os.FindProcess(pid); err == nil {
					_ = p.Signal(signal) // it may have ended
				}
			}
		}
	}()
	env.Defer(func() {
		close(ended)
		<-stopped
		if report.Len() > 0 {
			env.T().Fatal("the script was stuck for ", patience, ", with these processes:", report.String())
		}
	})
}

// marked lists the processes with a variable in their environment. Without /proc it finds none.
func marked(variable string) (pids []int) {
	files, _ := filepath.Glob("/proc/[0-9]*/environ") // fails for a bad pattern only
	for _, file := range files {
		environ, _ := os.ReadFile(file) // empty for a process that has ended
		if slices.Contains(strings.Split(string(environ), "\x00"), variable) {
			pid, _ := strconv.Atoi(filepath.Base(filepath.Dir(file))) // the pattern has digits
			pids = append(pids, pid)
		}
	}
	return pids
}

func commandLine(pid int) []byte {
	line, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", pid)) // empty for a process that has ended
	return bytes.ReplaceAll(line, []byte{0}, []byte{' '})
}
