// Package hold keeps a lock on behalf of a shell script, which acquires the lock with one command and then
// continues.
//
// A background process, the holder, calls [Keep] to hold the lock until the script exits. It periodically writes
// the lease deadline to a local lock file, so [Check] only has to read that file. [Release] releases the lock
// early. If the holder is killed, Check reports the lock as lost, although the servers keep it until the session
// expires.
//
// This package does not stop a script that has lost its lock. That is up to the holder's callback.
package hold

import (
	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/ops"
)

// EnvHold is the environment variable that lists a script's lock files, separated by colons.
const EnvHold = "ZOOCTL_HOLD"

// ErrLost means that a script has lost its lock.
var ErrLost = errtext.New(ops.ErrSessionExpired, "the lock is lost")

// Holder describes the background process that holds a lock, and that lock. It is stored in the lock file and
// never changes.
type Holder struct {
	PID   int    `json:"pid"`   // the holder's process ID
	Path  string `json:"path"`  // the lock path
	Node  string `json:"node"`  // the path of the holder's lock znode
	Fence int64  `json:"fence"` // the fencing token
}
