package historytest

import (
	"math"
	"time"
)

// actions implements the steps that the package comment lists.
var actions = map[string]func(*run, step){
	"write":     func(r *run, s step) { r.write(s.edits) },
	"hide":      func(r *run, s step) { r.changeACL(s.path, true) },
	"reveal":    func(r *run, s step) { r.changeACL(s.path, false) },
	"end-owner": func(r *run, _ step) { r.endOwner() },
	"lose":      func(r *run, _ step) { r.loseData() },
	"serve":     func(r *run, s step) { r.startAndServe(s.count) },
	"catch-up":  func(r *run, _ step) { r.catchUp() },
	"sleep":     func(r *run, s step) { r.sleep(time.Duration(s.count) * time.Second) },
	"cut":       func(r *run, _ step) { r.disconnect(r.network.cut) },
	"expire":    func(r *run, _ step) { r.disconnect(r.network.expire) },
	"down":      func(r *run, _ step) { r.takeDown() },
	"stop":      func(r *run, _ step) { r.stop() },
	"crash":     func(r *run, _ step) { r.withMirror((*mirrorFollower).crashInNextBatch) },
	"foreign":   func(r *run, s step) { r.withMirror(func(m *mirrorFollower) { m.writeForeignFile(s.path) }) },
}

const (
	// debounceTime is the Pause or Settle option of a follower that debounces.
	debounceTime = 100 * time.Millisecond
	// A connected follower is idle if it does nothing for quietTime. That is too short for a poll, which would hide
	// a missed event.
	quietTime = debounceTime + 10*time.Millisecond
	// reconnectTime replaces quietTime while the follower has no connection.
	reconnectTime = 10 * time.Second
	// pollSeconds is enough to poll at the longest interval, and then again for what that poll has found.
	pollSeconds = 90
	// maxRequests is far more than a step needs, unless the follower is in a loop.
	maxRequests = 5000
)

func (r *run) write(edits []edit) {
	for _, e := range edits {
		r.apply(e)
	}
	r.writer.write(r.commit())
	r.noteChange()
}

func (r *run) changeACL(path string, hidden bool) {
	if !r.tree.has(path) {
		return
	}

	r.setHidden(path, hidden)
	r.commit()
	r.writer.setHidden(path, hidden)
	r.noteChange()
}

func (r *run) endOwner() {
	for path, n := range r.tree {
		if n.ephemeral {
			r.remove(path)
		}
	}
	deletions := r.commit()
	if len(deletions) == 0 {
		return
	}

	r.writer.close()
	r.writer = r.dialWriter(r.network.server)
	for _, c := range deletions {
		r.writer.awaitDeletion(c.path)
	}
	r.noteChange()
}

// loseData switches to the spare server. There is only one, so a second loss does nothing.
func (r *run) loseData() {
	if r.hasLostData() {
		return
	}

	r.disconnect(r.network.cut)
	r.clearServer()
	r.lossAt = r.now()

	r.network.server = r.bench.spare
	r.writer = r.dialWriter(r.bench.spare)
	r.writer.createTop()
}

// noteChange is called after each change on the server.
func (r *run) noteChange() {
	r.network.noteWrite()
	r.hasRaced = r.hasRaced || r.isReading
	r.needsPoll = r.needsPoll || r.tree.hasHidden()
}

// eventsMayArriveDuringReads reports whether the follower may have read a znode before it had all earlier events.
// Without a pause, the first event starts a read.
func (r *run) eventsMayArriveDuringReads() bool { return r.hasRaced || r.history.debounce != "pause" }

func (r *run) disconnect(how func()) {
	if r.isRunning() {
		r.process.wasDisconnected = true
	}
	r.wasCutAfterLoss = r.hasLostData()
	how()
}

func (r *run) takeDown() {
	r.network.isDown.Store(true)
	r.disconnect(r.network.cut)
}

func (r *run) withMirror(f func(*mirrorFollower)) {
	if m, isMirror := r.follower.(*mirrorFollower); isMirror {
		f(m)
	}
}

func (r *run) startAndServe(requests int) {
	if !r.isRunning() {
		r.start()
	}
	r.serve(requests)
}

// catchUp serves the follower until it is idle, and compares it with the model. Unless the follower is still running
// or has finished its work on the current tree, catchUp first starts it again.
func (r *run) catchUp() {
	r.network.isDown.Store(false)
	r.serve(math.MaxInt)

	hasFinished := r.process != nil && r.process.hasSucceeded && r.process.startedAt == r.now()
	if !r.isRunning() && !hasFinished {
		r.startAndServe(math.MaxInt)
	}

	if r.failure == nil && !r.mayHaveMissedUnreadableZnodes() {
		r.follower.check()
	}
}

// serve answers requests until it has reached the limit, or the follower is idle.
func (r *run) serve(limit int) {
	r.network.deliverEvents()
	for served := 0; served < limit; {
		if r.serveNext(&served) {
			continue
		}

		patience := quietTime
		if len(r.network.openLinks()) == 0 && !r.network.isDown.Load() {
			patience = reconnectTime
		}
		if !r.isRunning() || r.failure != nil || !r.network.awaitActivity(patience) {
			r.isReading = false
			return
		}
	}
	r.isReading = true
}

// sleep serves the follower while simulated time passes.
func (r *run) sleep(d time.Duration) {
	r.network.deliverEvents()
	end := time.Now().Add(d)
	for served := 0; r.failure == nil; {
		if !r.serveNext(&served) && !r.network.awaitActivity(time.Until(end)) {
			break
		}
	}
	r.isReading = false

	if d >= pollSeconds*time.Second && !r.tree.hasHidden() {
		r.needsPoll = false
	}
}

// serveNext answers one request and counts it. It returns false if none is waiting, or if the follower has failed.
func (r *run) serveNext(served *int) bool {
	r.applyObservations()
	if *served == maxRequests {
		r.failf("a follower becomes idle when the tree does", "it has sent %d requests", *served)
	}
	if r.failure != nil || !r.network.serveNext() {
		return false
	}

	*served++
	return true
}
