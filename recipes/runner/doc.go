// Package runner runs a command only for as long as this program holds a [Lease], such as a lock, leadership
// or a semaphore permit. Describe the command with a [Command] and pass it to [Run], which returns an
// [Outcome].
//
// # Jobs
//
// On Linux, a job is the command and all its descendants, even if they change their process group, session,
// user or environment. On other Unix systems it is the command's process group. The command runs in a
// separate process group and gets the terminal when it needs it, taking turns with this program's group.
// Signals to this program are forwarded to the job.
//
// When the lease is lost or the context is cancelled, each process gets SIGTERM, and SIGKILL after a grace
// period. This happens early enough for the job to be gone before another client can acquire the lock. Run
// returns after the last process has exited, so the caller can then safely release the lock.
//
// A daemon is a process that has left the command's process group. By default, daemons keep running after the
// command exits on its own. See [Survivors].
//
// # The watchdog
//
// The command's parent is the watchdog, a small process that adopts the job's orphans. Exported names such as
// [Guard] and [ErrGuardKilled] call it the guard.
//
// If this program is killed, the watchdog terminates the job and then closes the ZooKeeper session, so that the
// next waiter proceeds at once. If this program is suspended for so long that the lock may be lost, the watchdog
// terminates the job. If the watchdog is killed, this program terminates the job. The watchdog forwards SIGTERM,
// SIGINT, SIGHUP, SIGQUIT, SIGUSR1 and SIGUSR2 to this program. A watchdog is reused for later jobs, and on
// Linux the parallel jobs of a session share one.
//
// The watchdog runs the same executable, so main must begin with [reexec.Child]. Without that call, or with
// [Command].NoGuard, this program is the command's parent, and only the command's main process dies with it.
// On Linux this program reaps the orphans that it adopts.
//
// The watchdog never uses the session while this program is alive. It cannot terminate processes that it
// lacks permission to signal or that hang in the kernel, and it does not outlive its container or machine. In
// those cases the session lasts until it expires.
package runner
