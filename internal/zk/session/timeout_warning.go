package session

import (
	"fmt"
	"time"
)

// safeSessionTimeout is the shortest session timeout that gets no warning. It is how long a server that has
// lost contact with the leader keeps its clients connected: usually five ticks of two seconds.
const safeSessionTimeout = 10 * time.Second

// TimeoutWarning returns a warning if the session timeout is below the servers' minimum or too short for a
// lock, and otherwise "". wanted is the requested timeout, or 0. granted is the negotiated timeout.
func TimeoutWarning(wanted, granted time.Duration) string {
	switch {
	case wanted > 0 && granted > wanted:
		return fmt.Sprintf("the servers do not grant a session timeout of %v; using their minimum of %v (two ticks by default)", wanted, granted)
	case granted < safeSessionTimeout:
		return fmt.Sprintf("a session timeout of %v is short: even a brief outage, such as a ZooKeeper leader election, can terminate the command", granted)
	}
	return ""
}
