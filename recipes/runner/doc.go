// Package runner runs a command that may run only as long as this program holds a lock, leadership
// or a permit.
//
// The command gets a process group of its own, and the terminal if there is one.
// Signals that reach this program are forwarded to the group. When the lock is
// lost, the group gets SIGTERM and, after a grace, SIGKILL, early enough to be gone
// before another client can hold the lock. [Run] returns after the last process of
// the group has ended, so that a caller that releases the lock afterwards never releases it
// while the command still runs.
//
// A daemon is a process that has left the group for one of its own. It continues after a command
// that has ended by itself. On Linux, Run ends it with a command that gets a signal or loses its
// lock. Processes that are still in the group when the command has ended have a second to leave it.
// On Linux this program adopts the orphans of its commands, and reaps them when they end.
//
// The guard is a process that outlives this program for a short time. If this program is killed,
// the guard ends the command and all processes that the command has started, and then closes the
// session, so that the next waiter continues at once. If this program is stopped for so long that the
// lock may be lost, the guard ends the command. The guard runs the same executable, one process for each session: main must
// begin with [reexec.Child]; otherwise there is no guard, and [Command].Tell gets a message.
//
// The guard never touches the session while this program lives. It cannot end processes
// that it may not signal or that hang in the kernel, and it does not outlive its container
// or its machine. The session then lasts until it expires.
package runner
