// Package hold keeps a lock for a shell script, which acquires the lock with one command and continues.
//
// A keeper, which is a background process, holds the lock until the script has ended. It writes the time until
// which the lock is held to a file, so that [Check] only has to read the file. If the keeper is killed, Check
// reports the lock as lost, although the servers keep it until the session expires.
//
// The keeper does not stop a script that has lost its lock: the script has to check. Package runner stops
// commands that lose their lock.
package hold

import (
	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/ops"
)

// EnvHold names the files of the locks that a script holds, with ":" between them.
const EnvHold = "ZOOCTL_HOLD"

// ErrLost means that a script has lost its lock.
var ErrLost = errtext.New(ops.ErrSessionExpired, "the lock is lost")

// Holder is the constant part of a lock's file.
type Holder struct {
	PID   int    `json:"pid"` // of the keeper
	Path  string `json:"path"`
	Node  string `json:"node"`
	Fence int64  `json:"fence"`
}
