package historytest

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/wire"
)

// failure describes the first rule that a follower has broken.
type failure struct{ rule, details string }

// run is one execution of a history. Only the test's goroutine changes it; see [process.observe].
type run struct {
	*model

	t        *testing.T
	history  history
	bench    *bench
	top      string    // the znode on the servers that contains the model's root
	trace    io.Writer // nil unless the test was asked for this history
	writer   *writer
	network  *network
	follower follower
	process  *process // the latest one, or nil
	failure  *failure

	isEnding        bool // all steps of the history have been taken
	isReading       bool // the follower may be in the middle of a read
	hasRaced        bool // the tree has changed during a read
	wasCutAfterLoss bool // the follower has lost a connection to the spare server
	needsPoll       bool // a znode has been unreadable, and the follower has not had time to poll since
}

// execute runs a history, and returns nil if the follower has kept all rules.
func (b *bench) execute(t *testing.T, h history, isTraced bool) (result *failure) {
	// Simulated time stands still while a follower spins, so only a real timer can name the history.
	watchdog := time.AfterFunc(2*testwait.Timeout, func() { panic(fmt.Sprint("this history does not end: ", h)) })
	defer watchdog.Stop()

	synctest.Test(t, func(t *testing.T) {
		r := &run{model: newModel(), t: t, history: h, bench: b, top: b.nextTop()}
		if isTraced {
			r.trace = t.Output()
		}

		r.setUp()
		defer r.tearDown()

		for _, s := range h.steps {
			r.take(s)
		}
		r.finish()
		result = r.failure
	})
	return result
}

func (r *run) setUp() {
	r.writer = r.dialWriter(r.bench.server)
	r.writer.createTop()

	// The spare server must stay behind until the end of the history.
	if slices.ContainsFunc(r.history.steps, func(s step) bool { return s.action == "lose" }) {
		const lead = 1000
		spare := r.dialWriter(r.bench.spare)
		r.writer.advanceTo(spare.zxid() + lead)
		spare.close()
	}

	r.network = newNetwork(r.t, r.bench.server, r.intercept)
	r.follower = followers[r.history.follower](r)
}

func (r *run) dialWriter(server string) *writer {
	return newWriter(r.t, server, r.top, r.bench.imitatesZooKeeper34)
}

func (r *run) tearDown() {
	if r.t.Failed() {
		r.t.Log("the history was:", r.history)
	}

	r.stop()
	r.network.cut()
	r.clearServer()
	time.Sleep(time.Minute) // lets the goroutines of closed sessions exit
}

// clearServer deletes the history's znodes, and closes the writer.
func (r *run) clearServer() {
	r.remove(root)
	r.writer.write(append(r.commit(), change{kind: "delete", path: ""}))
	r.writer.close()
}

func (r *run) take(s step) {
	if r.failure != nil {
		return
	}

	r.tracef("=== %v", s)
	actions[s.action](r, s)
	r.applyObservations()
}

// finish removes every reason why the follower may differ from the model, and compares them.
func (r *run) finish() {
	r.isEnding = true
	for _, path := range r.tree.subtree(root) {
		if r.tree[path].hidden {
			r.take(step{action: "reveal", path: path})
		}
	}

	// A mirror keeps its files until the lost tree returns.
	if r.hasLostData() && r.tree.isEmpty() {
		r.take(step{action: "write", edits: []edit{{"put", root, "other"}}})
	}

	r.take(step{action: "catch-up"})
	if r.needsPoll {
		r.take(step{action: "sleep", count: pollSeconds})
		r.take(step{action: "catch-up"})
	}
}

// intercept makes the server look like an older one, if the bench asks for that.
func (r *run) intercept(op wire.Op, path string) *answer {
	if r.bench.imitatesOldKeeper && path == "/keeper/feature_flags" {
		const flagsOf269 = "\xff\x72"
		return &answer{body: []wire.Record{&wire.GetDataResponse{Data: []byte(flagsOf269)}}}
	}
	if !r.bench.imitatesZooKeeper34 {
		return nil
	}

	// Old servers send the events of unreadable znodes too, so the znodes on the real server stay readable.
	isHidden := r.tree[strings.TrimPrefix(path, r.top)].hidden
	switch {
	case path == "/zookeeper/config":
		return &answer{code: wire.CodeNoNode}
	case isHidden && slices.Contains([]wire.Op{wire.OpGetData, wire.OpGetChildren, wire.OpGetChildren2}, op):
		return &answer{code: wire.CodeNoAuth}
	}
	return nil
}

// chroot returns the follower's chroot.
func (r *run) chroot() string {
	return map[string]string{"parent": r.top, "root": r.top + root}[r.history.chroot]
}

// followerPath converts a path or a pattern of the model to the follower's.
func (r *run) followerPath(path string) string {
	return cmp.Or(strings.TrimPrefix(r.top+path, r.chroot()), "/")
}

// modelPath is the inverse of followerPath.
func (r *run) modelPath(path string) string {
	return strings.TrimPrefix(strings.TrimSuffix(r.chroot()+path, "/"), r.top)
}

// failf records that the follower has broken a rule. The shrinker keeps only histories that break the same rule.
func (r *run) failf(rule, format string, args ...any) {
	if r.failure == nil {
		r.failure = &failure{rule, fmt.Sprintf(format, args...)}
	}
}

func (r *run) tracef(format string, args ...any) {
	if r.trace != nil {
		fmt.Fprintf(r.trace, format+"\n", args...)
	}
}
