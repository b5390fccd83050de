// Package dormant makes a helper process wait before the rest of the program is initialised.
//
// Most guards are never needed, and initialising all packages is more than half of their cost. Go
// initialises this package early because it imports nearly nothing: keep it so.
package dormant

// Setting in the environment makes a process on Linux wait until the pipe on its file descriptor 3
// is closed, but no longer than Seconds. It ignores requests to end from then on.
const Setting = variable + "=1"

const variable = "ZOOCTL_DORMANT"

// Seconds limits the wait.
const Seconds = 1
