package cli

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/recipes/runner"
)

// LateWritesHelp ends the help of commands that run a child under a lease.
const LateWritesHelp = `

No client can notice that its machine was paused while another client took over, recall a
request that is on its way, or clean up in a container that ended with its guard. So the
target must reject late writes: zooctl's own with --fenced, others by ZOOCTL_FENCE.`

// runFlags holds the flags of commands that run a child under a lease.
type runFlags struct {
	Grace     Duration
	suspend   runner.OnSuspend
	survivors runner.Survivors
	unguarded bool
	status    statusFile
}

// RunFlags adds the flags of commands that run a child under a lease. [App.ChildCommand] applies them.
func (a *App) RunFlags(cmd *cobra.Command) {
	r := &a.Line.Running
	r.Grace, r.status.inherited = Duration(runner.DefaultGrace), a.Shell.inherited
	flags := cmd.Flags()
	flags.Var(&r.Grace, "grace", "`TIME` between SIGTERM and SIGKILL for CMD when its lock is lost")
	flags.Var(choose(&r.suspend, "wait", "stop", "term"), "on-suspend", "while the lock cannot be confirmed: `wait|stop|term`: keep CMD running, stop it (SIGSTOP), end it (SIGTERM)")
	flags.Var(choose(&r.survivors, "warn", "wait", "kill", "leave"), "leftovers", "daemons that CMD leaves running: `warn|wait|kill|leave`: name them, wait for their end, end them, say nothing")
	flags.BoolVar(&r.unguarded, "no-guard", false, "start no guard process, which ends CMD and frees the lock at once if zooctl is killed")
	flags.Var(&r.status, "status-fd", "write events to the open file descriptor `N`, a JSON object a line: waiting, acquired, suspended, resumed, lost, released")
}

func (r *runFlags) apply(run *runner.Command) {
	run.Grace = time.Duration(r.Grace)
	run.OnSuspend = r.suspend
	run.Survivors = r.survivors
	run.NoGuard = r.unguarded
	if r.status.file != nil {
		run.Notify = r.status.write
	}
}

// words is the value of a flag that takes one of a few words.
type words[T ~int] struct {
	value *T
	names []string
}

// choose returns a flag value that stores the index of a word in names.
func choose[T ~int](value *T, names ...string) *words[T] { return &words[T]{value, names} }

// Choices lists the words for completion.
func (w *words[T]) Choices() []string { return w.names }

// Set parses s.
func (w *words[T]) Set(s string) error {
	for i, name := range w.names {
		if name == s {
			*w.value = T(i)
			return nil
		}
	}
	return fmt.Errorf("none of %s", strings.Join(w.names, ", "))
}

func (w *words[T]) String() string {
	if w.value == nil {
		return ""
	}
	return w.names[*w.value]
}

// Type names the value in help.
func (w *words[T]) Type() string { return "word" }

// NotifyStatus writes an event about path to --status-fd.
func (a *App) NotifyStatus(event, path string) {
	if a.Line.Running.status.file != nil {
		a.Line.Running.status.write(runner.Event{Event: event, Path: path})
	}
}

// statusFile is an open file descriptor, inherited from the caller.
type statusFile struct {
	inherited func(n int) *os.File
	file      *os.File
}

// Set takes the number of an open file.
func (s *statusFile) Set(text string) error {
	n, err := strconv.Atoi(text)
	if err != nil || n < 0 {
		return errors.New("not a file descriptor")
	}
	if !wasOpen(n) {
		return errors.New("not open")
	}
	s.file = s.inherited(n)
	return nil
}

func (s *statusFile) String() string {
	if s.file == nil {
		return ""
	}
	return strconv.Itoa(int(s.file.Fd()))
}

// Type names the value in help.
func (s *statusFile) Type() string { return "fd" }

func (s *statusFile) write(e runner.Event) {
	line, err := json.Marshal(e)
	if err == nil {
		_, _ = s.file.Write(append(line, '\n')) // the reader may have closed it
	}
}
