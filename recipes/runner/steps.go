package runner

// Steps finds the steps of a shell script that holds a lock through package hold. A step is a process in the script's
// session that began under the lock, unless it reads the script's stdout or stderr. Steps are found only on Linux.
type Steps interface {
	// Running reports whether any step is running.
	Running() bool
	// OutliveScript reports whether the script has exited and any step is running.
	OutliveScript() bool
	// Freeze limits later searches to the steps that are running now, and their descendants.
	Freeze()
	// Terminate sends SIGTERM to the steps that have not received it yet. It calls first after it has found them, and
	// before it signals them.
	Terminate(first func())
}
