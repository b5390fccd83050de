package subprocess

import (
	"encoding/json"
	"errors"
	"os"
	"strconv"
	"sync"

	"github.com/zooctl/zooctl/recipes/runner"
)

// Options holds the command-line settings for supervising a job, such as the command of 'lock run'. The grace
// period is configured separately.
type Options struct {
	OnSuspend runner.OnSuspend
	NoGuard   bool // run the job without a watchdog process
	Status    StatusFile
}

// Apply copies the options to run.
func (o *Options) Apply(run *runner.Command) {
	run.OnSuspend = o.OnSuspend
	run.NoGuard = o.NoGuard
	if o.Status.file != nil {
		run.Notify = o.Status.Write
	}
}

// StatusFile is the value of --status-fd: an open file descriptor, inherited from the caller.
type StatusFile struct{ file *os.File }

// statusFiles keeps the files by descriptor, so that the garbage collector does not close them between
// commands in zooctl's shell.
var statusFiles = struct {
	sync.Mutex
	all map[int]*os.File
}{all: map[int]*os.File{}}

// Set parses the number of an inherited file descriptor.
func (s *StatusFile) Set(text string) error {
	n, err := strconv.Atoi(text)
	if err != nil || n < 0 {
		return errors.New("not a file descriptor number")
	}
	if !wasInherited(n) {
		return errors.New("the file descriptor is not open")
	}

	statusFiles.Lock()
	defer statusFiles.Unlock()
	if statusFiles.all[n] == nil {
		statusFiles.all[n] = os.NewFile(uintptr(n), "status")
	}
	s.file = statusFiles.all[n]
	return nil
}

func (s *StatusFile) String() string {
	if s.file == nil {
		return ""
	}
	return strconv.Itoa(int(s.file.Fd()))
}

// Type returns the type name shown in help.
func (s *StatusFile) Type() string { return "fd" }

// Write writes an event as a line of JSON. It does nothing if --status-fd is not set.
func (s *StatusFile) Write(e runner.Event) {
	if line, err := json.Marshal(e); err == nil && s.file != nil {
		_, _ = s.file.Write(append(line, '\n')) // the reader may have closed it
	}
}
