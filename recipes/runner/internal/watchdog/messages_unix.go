//go:build unix

package watchdog

import (
	"syscall"
	"time"

	"github.com/zooctl/zooctl/recipes/runner/internal/shutdown"
)

// RequestKind is the type of a Request.
type RequestKind int

// The kinds of request. The comments refer to fields of Request. Requests for a job that is already over are
// ignored.
const (
	SetSessionHandle RequestKind = iota // store the session handle in Ticket, to close the session if the owner dies
	Start                               // start Job under Lease
	Renew                               // replace the deadlines with Lease
	Forward                             // forward Signal to the job
	Terminate
	ObserveTerminal // keep a signal sentinel in the command's process group
	ObserveUnit     // start a signal sentinel in its own Unix session, to detect systemd stopping the whole unit
	AddSlot         // serve the link in Job.Files as a slot for parallel jobs
	CloseSlot       // close the slot; the last request on its link
)

// Request is a message to a Supervisor from its owner, the zooctl process on whose behalf it runs jobs.
type Request struct {
	Kind   RequestKind
	Ticket string // the ZooKeeper session handle, as JSON
	Job    Job
	Lease  shutdown.Lease // on the [Now] clock
	Signal syscall.Signal
}

// Job is a command to start.
type Job struct {
	Path, Dir  string
	Argv, Env  []string
	Files      []int // stdin, stdout, stderr; and the terminal, if the job starts in its foreground
	Terminal   bool  // the owner has a controlling terminal
	Observed   bool  // the job needs a signal sentinel from the start, as if ObserveTerminal had been sent
	OwnerGroup int   // the owner's process group, which gets the terminal back if the owner dies
	Rules      shutdown.Rules
}

// ReportKind is the type of a Report.
type ReportKind int

// The kinds of report. The comments refer to fields of Report. A job's final report is StartFailed,
// OutOfResources or JobDone.
const (
	Failed         ReportKind = iota // the command failed to start, with Errno
	Unfit                            // the watchdog could not get a subreaper or file descriptors for the job; Errno is the cause
	Started                          // the command is running; First, Group and Keeper identify its processes
	SignalObserved                   // Signal reached the command's process group or stopped the main process, no later than At
	MainExited                       // the main process exited with Status
	Decided                          // the shutdown state machine issued Notice; Names lists the affected processes, if relevant
	Unsignalled                      // permission to signal the processes in Names was denied
	Over                             // the job finished no later than At; Status is the main process's exit status
)

// Report is a message from a Supervisor to its owner.
type Report struct {
	Kind         ReportKind
	Errno        syscall.Errno
	First, Group int // the main process's PID and its process group
	Keeper       int // the PID of the job's subreaper, or 0 if it has none
	Signal       syscall.Signal
	At           time.Duration // on the [Now] clock
	Status       syscall.WaitStatus
	Notice       shutdown.Notice
	Names        []string // process names with PIDs, such as "sleep (4711)"
	Childless    bool     // for JobDone: no process is left, so the watchdog can run another job
	ChecksSender bool     // for Started: the job has a signal sentinel that reports SIGINT and SIGQUIT only if they came from the keyboard
}

func (r *Request) code(c *codec) {
	number(c, &r.Kind)
	c.text(&r.Ticket)
	c.text(&r.Job.Path)
	c.text(&r.Job.Dir)
	c.texts(&r.Job.Argv)
	c.texts(&r.Job.Env)
	c.files(&r.Job.Files)
	c.flag(&r.Job.Terminal)
	c.flag(&r.Job.Observed)
	number(c, &r.Job.OwnerGroup)
	number(c, &r.Job.Rules.Grace)
	number(c, &r.Job.Rules.LeftoverGrace)
	number(c, &r.Job.Rules.Leftovers)
	number(c, &r.Lease.Term)
	number(c, &r.Lease.Kill)
	number(c, &r.Signal)
}

func (r *Report) code(c *codec) {
	number(c, &r.Kind)
	number(c, &r.Errno)
	number(c, &r.First)
	number(c, &r.Group)
	number(c, &r.Keeper)
	number(c, &r.Signal)
	number(c, &r.At)
	number(c, &r.Status)
	number(c, &r.Notice)
	c.texts(&r.Names)
	c.flag(&r.Childless)
	c.flag(&r.ChecksSender)
}

// Message is a *Request or a *Report.
type Message interface{ code(*codec) }

// codec encodes or decodes the fields of a message, so that each message type lists its fields only once. It
// does not validate its input, because both ends of a link run the same executable.
type codec struct {
	reading bool
	data    []byte
	fds     []int
}

const numberSize = 8

func number[T ~int | ~int64 | ~uint32 | ~uintptr](c *codec, field *T) {
	if !c.reading {
		for i := range numberSize {
			c.data = append(c.data, byte(uint64(*field)>>(8*i)))
		}
		return
	}
	var n uint64
	for i, b := range c.data[:numberSize] {
		n |= uint64(b) << (8 * i)
	}
	*field, c.data = T(n), c.data[numberSize:]
}

// length encodes and returns n. When decoding, it ignores n and returns the decoded number.
func (c *codec) length(n int) int {
	number(c, &n)
	return n
}

func (c *codec) flag(field *bool) {
	n := 0
	if *field {
		n = 1
	}
	if n = c.length(n); c.reading {
		*field = n == 1
	}
}

func (c *codec) text(field *string) {
	if n := c.length(len(*field)); c.reading {
		*field, c.data = string(c.data[:n]), c.data[n:]
	} else {
		c.data = append(c.data, *field...)
	}
}

func (c *codec) texts(field *[]string) {
	if n := c.length(len(*field)); c.reading && n > 0 {
		*field = make([]string, n)
	}
	for i := range *field {
		c.text(&(*field)[i])
	}
}

// fdsField encodes or decodes a list of file descriptors. A descriptor that did not arrive, because the
// receiver was at its open file limit, is decoded as -1.
func (c *codec) files(field *[]int) {
	n := c.length(len(*field))
	if !c.reading {
		c.fds = *field
		return
	}
	for range n {
		fd := -1
		if len(c.fds) > 0 {
			fd, c.fds = c.fds[0], c.fds[1:]
		}
		*field = append(*field, fd)
	}
}
