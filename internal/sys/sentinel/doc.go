// Package sentinel starts signal sentinels: idle child processes that reveal which signals other processes
// receive, even if those processes catch the signals.
//
// A terminal signals a whole process group, so a sentinel in that group sees Ctrl-C and Ctrl-Z, and the
// SIGTTIN or SIGTTOU caused by background access to the terminal. A sentinel in its own Unix session sees
// only signals that are sent to every process, as when systemd stops a unit. A signal stops or terminates the
// sentinel, and its parent reads the wait status.
//
// There are two kinds of sentinel, because neither can do the other's work. On Linux, the sentinel in a job's
// group is a fork that never calls exec. Unlike a shell, it can see who sent a signal. It also cannot block its
// parent, which would otherwise wait in vfork if the job's group were stopped before the exec. Every other
// sentinel is a shell. A fork keeps its parent's executable and command line, so 'kill $(pidof zooctl)' would
// reach it and look like a signal to every process. Other systems use only shells, and on macOS the parent
// resumes a shell that is stopped before its exec.
//
// This package must not import unicode, strings, bytes, fmt or reflect, which would delay the early
// initialization of recipes/runner/internal/watchdog.
package sentinel

// OwnSession is the value of [Options].Group that puts a sentinel in a new Unix session.
const OwnSession = -1

// Options configure [Start].
type Options struct {
	Group int // the process group to join, or OwnSession
	// Env is the sentinel's environment. If it is a job's environment, tools such as Jenkins that find a job
	// by an environment variable signal the sentinel too.
	Env []string
	// ForkName, if set, asks for a sentinel that reports only terminal signals and ignores a SIGINT or
	// SIGQUIT sent with kill. Such a sentinel is a fork of the caller with this process name. It keeps a
	// copy-on-write snapshot of the caller's memory. Only Linux supports it; see [Sentinel.ChecksSender].
	ForkName string
	// Answers makes a shell sentinel support [Sentinel.IsUnsignalled].
	Answers bool
}
