package scripttest

import (
	"github.com/rogpeppe/go-internal/testscript"

	"github.com/zooctl/zooctl/internal/text/lazyregexp"
)

// exclusiveMarker matches the comment line of a script that must not overlap with other scripts. A chroot
// hides the znodes of other scripts, but commands such as doctor still see their sessions.
var exclusiveMarker = lazyregexp.New(`(?m)^# ensemble: exclusive$`)

// reserve waits until the script may use the ensemble, and keeps the reservation until the script finishes.
// A script with exclusiveMarker runs alone. All other scripts run in parallel.
func (e *Ensemble) reserve(env *testscript.Env, script []byte) {
	lock := e.inUse.RLocker()
	if exclusiveMarker().Match(script) {
		lock = e.inUse
	}
	lock.Lock()
	env.Defer(lock.Unlock)
}
