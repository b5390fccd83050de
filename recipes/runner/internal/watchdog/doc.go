// Package watchdog starts a job, finds its processes and ends them, as package ending decides.
//
// A [Supervisor] does that. It normally runs in a guard: a process of this program that is the
// job's parent, and on Linux the subreaper of all its descendants. The guard's owner sends it a
// [Request] for each event, and gets [Report]s back. If the owner dies or is stopped, the guard
// ends the job alone.
//
// For jobs that run side by side, one guard has a slot for each: a link, a supervisor, and a keeper, which takes the
// guard's place as parent and subreaper. A [Witness] shows the signals that a job gets from others.
//
// Only a subreaper finds a process that has changed its group, user and environment, and only one outside its owner
// does so after 'kill -9'. Cgroups would need a delegation that cron does not give. A job knows the guard only as
// its parent, so 'kill -9 $PPID' means zooctl, and ends the job.
//
// A guard runs while this package is initialised, because initialising the rest of the program
// would double its cost. Go initialises packages in the order of their names as far as imports
// allow, and nearly all of them wait for package unicode. So on Linux this package must not import
// that, nor strings, bytes, fmt or reflect. A test checks it.
package watchdog
