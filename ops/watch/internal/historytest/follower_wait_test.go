package historytest

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/watch"
)

// stableTime is shorter than any sleep step.
const stableTime = 4 * time.Second

// conditions evaluates each condition in the model.
var conditions = map[string]func(t tree, znode string) bool{
	"":           func(tree, string) bool { return true },
	"value=1":    func(t tree, znode string) bool { return string(t[znode].data) == "1" },
	"children=1": func(t tree, znode string) bool { return t.countChildren(znode) == 1 },
}

// waitSpec describes a command line of 'zooctl wait'.
type waitSpec struct {
	targets   []string
	condition string // a key of conditions
	gone      bool
	once      bool
	stable    time.Duration
}

// waitFollower runs [watch.Wait].
type waitFollower struct {
	*run
	waitSpec

	idleProcess *process // the last process that has caught up before a data loss
	idleAt      int      // the state that idleProcess knew then
}

func waitOf(spec waitSpec) func(*run) follower {
	return func(r *run) follower { return &waitFollower{run: r, waitSpec: spec} }
}

func (f *waitFollower) follow(ctx context.Context, p *process) error {
	opts := watch.WaitOptions{Gone: f.gone, Once: f.once, Stable: f.stable, OnMessage: p.onMessage}
	opts.OnUnmet = func(string) { p.ready() }
	opts.Paths, opts.Patterns = f.splitTargets(f.targets)
	if f.condition != "" {
		condition, err := watch.ParseCondition(f.condition)
		if err != nil {
			return err
		}
		opts.All = []watch.Condition{condition}
	}

	err := watch.Wait(ctx, watch.Dialer(p.config), opts)
	switch {
	case err == nil:
		p.observe(func() { f.checkSuccess(p) })
	case errors.Is(err, watch.ErrNotYet):
		p.observe(func() { f.checkRefusal(p) })
	case errors.Is(err, ops.ErrDataLost):
		p.observe(func() { f.checkDataLoss(p) })
	default:
		return err
	}
	return nil
}

// holdsIn reports whether the condition holds in t.
func (f *waitFollower) holdsIn(t tree) bool {
	isUnready := func(znode string) bool { return !conditions[f.condition](t, znode) }
	for _, target := range f.targets {
		found := t.matching(target)
		if f.gone != (len(found) == 0) || slices.ContainsFunc(found, isUnready) {
			return false
		}
	}
	return true
}

// hasHeld reports whether the condition has held for long enough while p was running.
func (f *waitFollower) hasHeld(p *process) bool {
	end := time.Now() // of the latest period in which it held
	for _, s := range slices.Backward(p.states()) {
		if !f.holdsIn(s.tree) {
			end = s.since
		} else if end.Sub(s.since) >= f.stable {
			return true
		}
	}
	return false
}

func (f *waitFollower) checkSuccess(p *process) {
	if p.hasSeen(f.matchMayBeWithheld) {
		return
	}

	if !f.hasHeld(p) {
		f.failf("wait succeeds only if its condition has held", "%q", f.targets)
	}

	knewLostTree := f.hasLostData() && f.idleProcess == p && f.idleAt == f.lossAt-1
	if !knewLostTree || f.holdsIn(f.states[f.idleAt].tree) {
		return
	}

	for _, target := range f.targets {
		for _, znode := range f.states[f.idleAt].tree.matching(target) {
			if !f.hasReturned(znode) {
				f.failf("wait does not succeed because a znode was lost", "%s", znode)
			}
		}
	}
}

// hasReturned reports whether a znode has existed since the data loss.
func (f *waitFollower) hasReturned(znode string) bool {
	return slices.ContainsFunc(f.states[f.lossAt:], func(s state) bool { return s.tree.has(znode) })
}

func (f *waitFollower) checkRefusal(p *process) {
	// A check during changes may be unable to confirm the condition.
	hasStayedMet := len(p.states()) == 1 && f.holdsIn(f.tree)
	if !f.once || hasStayedMet {
		f.failf("wait gives up only if it may not block and its condition is unmet", "%q", f.targets)
	}
}

func (f *waitFollower) checkDataLoss(p *process) {
	if f.lossAt <= p.startedAt {
		f.failf("only a data loss is reported as one", "wait has failed with ErrDataLost")
	}
}

func (f *waitFollower) check() {
	if !f.hasLostData() {
		f.idleProcess, f.idleAt = f.process, f.now()
	}

	// Until the history ends, its steps decide what happens during the stable period.
	if f.stable > 0 {
		if !f.isEnding {
			return
		}
		f.sleep(f.stable)
	}

	if f.isRunning() && f.holdsIn(f.tree) {
		f.failf("wait returns if its condition holds", "%q", f.targets)
	}
}
