package job

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/zooctl/zooctl/internal/sys/pipe"
	"github.com/zooctl/zooctl/internal/zk/session"
	"github.com/zooctl/zooctl/recipes/runner"
)

// canFork reports whether this process has the resources to start another one. It runs no program: the fork
// comes first, and the exec always fails.
func canFork() bool {
	_, err := os.StartProcess(os.DevNull, []string{os.DevNull}, &os.ProcAttr{})
	return !errors.Is(err, syscall.EAGAIN) && !errors.Is(err, syscall.ENOMEM) && !errors.Is(err, syscall.EMFILE) && !errors.Is(err, syscall.ENFILE)
}

// AwaitProcesses blocks a worker after [ErrNoProcesses], until a process can start or isFinished reports that
// no work is left. It returns false if ctx is done or stop is closed first.
func AwaitProcesses(ctx context.Context, stop <-chan struct{}, isFinished func(context.Context) bool) bool {
	ctx, cancel := context.WithCancel(ctx)
	var watch sync.WaitGroup
	defer watch.Wait()
	defer cancel()
	watch.Go(func() { // exits when ctx is done
		select {
		case <-stop:
			cancel()
		case <-ctx.Done():
		}
	})

	return session.AwaitRepair(ctx, func() bool { return canFork() || isFinished(ctx) })
}

// blindRetryInterval is how long a process stands aside for a fault that only starting the command reveals.
const blindRetryInterval = 15 * time.Minute

// RepairCheck returns a function that reports whether cmd, which has just failed to start, is likely to start
// now. It never runs cmd, because the caller holds no lock. If the fault is not visible, as with a corrupt
// executable, the evidence of a repair is a change to that file.
func RepairCheck(cmd runner.Command) func() bool {
	before, lookedHealthy := inspect(cmd)
	began := time.Now()
	return func() bool {
		modified, looksHealthy := inspect(cmd)
		return looksHealthy && (!lookedHealthy || !modified.Equal(before) || time.Since(began) > blindRetryInterval)
	}
}

// inspect looks for reasons why cmd cannot run. It also returns the executable's modification time, if known.
func inspect(cmd runner.Command) (modified time.Time, ok bool) {
	if cmd.Check() != nil || !canFork() || pipe.ReaderIsGone(cmd.Stdout) || pipe.ReaderIsGone(cmd.Stderr) {
		return modified, false
	}

	name := cmd.Argv[0]
	if cmd.Dir != "" && filepath.Base(name) != name && !filepath.IsAbs(name) {
		name = filepath.Join(cmd.Dir, name)
	}
	path, _ := exec.LookPath(name) // Open fails for an empty path
	file, err := os.Open(path)
	if err != nil {
		return modified, true // an executable need not be readable
	}
	defer file.Close()

	if info, err := file.Stat(); err == nil {
		modified = info.ModTime()
	}

	head := make([]byte, 256)
	n, _ := file.Read(head)
	line, _, _ := strings.Cut(string(head[:n]), "\n")
	if line, isScript := strings.CutPrefix(line, "#!"); isScript && strings.TrimSpace(line) != "" {
		cmd.Argv = strings.Fields(line)
	}
	return modified, cmd.Check() == nil
}
