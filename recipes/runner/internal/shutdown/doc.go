// Package shutdown decides which processes of a job get which signal, and when the job is over. It
// makes no system calls and reads no clock: its caller says what has happened, and does what
// [Machine.Step] returns. All times are read from one monotonic clock, on which 0 means never.
//
//  1. A job is its command, the first process, and all descendants.
//  2. To end a job, each process gets SIGTERM once, and SIGKILL after the grace or at the end of
//     the lease. The end of the first process shortens nothing.
//  3. A request to end goes to all processes, other signals to the command's group. The same signal
//     within a second is the same request; a later SIGTERM or SIGINT kills. When the
//     first process has ended, the rest have the grace.
//  4. When the command ends by itself, daemons live on. Processes that are still in its group have
//     the grace to finish, and are then ended by rule 2. [Leftovers] changes that.
package shutdown
