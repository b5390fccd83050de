// Package watchdog starts a job, tracks its processes, and terminates them as package shutdown decides.
//
// A [Supervisor] does this work. It normally runs in a watchdog: a separate process of this program, shown as
// "guard" in ps. The watchdog is the job's parent and, on Linux, the subreaper of all its descendants. The
// process that started the watchdog is its owner. The owner sends [Request] messages and receives [Report]
// messages. If the owner dies or stays suspended, the watchdog terminates the job on its own.
//
// Parallel jobs share one watchdog, which has a slot for each job. A slot consists of a [Link], a Supervisor,
// and a small subreaper process that acts as the job's parent. Signal sentinels reveal the signals that a job
// receives from elsewhere.
//
// Only a subreaper can find a process that has changed its group, user and environment, and it must be a
// separate process to survive 'kill -9' of the owner. Cgroups would need delegation, which cron does not
// provide. A job that runs 'kill -9 $PPID' means to kill zooctl, so killing the watchdog terminates the job.
//
// The watchdog runs during the initialisation of this package, because initialising the rest of the program
// would double its cost. Go initialises packages in name order as far as imports allow, and nearly all of
// them wait for package unicode. On Linux this package must therefore not import unicode, strings, bytes, fmt
// or reflect. A test checks this.
package watchdog
