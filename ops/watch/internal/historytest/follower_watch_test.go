package historytest

import (
	"bytes"
	"context"
	"encoding/json"
	"slices"
	"testing/synctest"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/watch"
)

// watchSpec describes a command line of 'zooctl watch --initial --state FILE'.
type watchSpec struct {
	targets     []string
	recursive   bool
	omitsValues bool
	ignore      string
}

// watchFollower rebuilds the tree from the events alone, like a script that reads the output of 'zooctl watch'.
type watchFollower struct {
	*run
	watchSpec

	stateFile []byte        // belongs to the processes
	showCache chan struct{} // makes the process report its cache

	latest            map[string]watch.Event // for each znode that exists according to the events
	denied            map[string]bool        // the znodes that were reported as unreadable, until their deletion
	reportedDeletions map[string]int
	cache             map[string]watch.Znode
}

func watchOf(spec watchSpec) func(*run) follower {
	return func(r *run) follower {
		return &watchFollower{
			run:               r,
			watchSpec:         spec,
			showCache:         make(chan struct{}, 1),
			latest:            map[string]watch.Event{},
			denied:            map[string]bool{},
			reportedDeletions: map[string]int{},
		}
	}
}

func (f *watchFollower) follow(ctx context.Context, p *process) error {
	opts := watch.Options{Recursive: f.recursive, Values: !f.omitsValues, Initial: true}
	opts.Paths, opts.Patterns = f.splitTargets(f.targets)
	if f.ignore != "" {
		opts.Ignore = []string{f.followerPath(f.ignore)}
	}
	if f.stateFile != nil {
		if err := json.Unmarshal(f.stateFile, &opts.State); err != nil {
			return err
		}
	}

	w, err := p.open(ctx, opts)
	if err != nil {
		return err
	}
	defer w.Close()

	for events, err := range w.Follow(ctx, watch.Limits{Wake: f.showCache}) {
		switch {
		case ctx.Err() != nil && err != nil:
		case err != nil:
			return err
		case len(events) == 0:
			cache := slices.Collect(w.All())
			p.observe(func() { f.setCache(cache) })
		default:
			batch := slices.Clone(events)
			p.observe(func() { f.replay(batch) })
		}
	}

	f.stateFile, err = json.Marshal(w.State())
	return err
}

func (f *watchFollower) setCache(znodes []watch.Znode) {
	f.cache = map[string]watch.Znode{}
	for _, z := range znodes {
		f.cache[f.modelPath(z.Path)] = z
	}
}

// selects reports whether the user has asked for the events of a znode.
func (f *watchFollower) selects(znode string) bool {
	if recipelayout.IsPlaceholder(znode) || matchesSubtree(f.ignore, znode) {
		return false
	}

	return slices.ContainsFunc(f.targets, func(target string) bool {
		return matches(target, znode) || (f.recursive && matchesSubtree(target, znode))
	})
}

func (f *watchFollower) replay(events []watch.Event) {
	f.traceEvents(events)
	for _, e := range events {
		if e.Kind == watch.Gap {
			continue
		}

		e.Path = f.modelPath(e.Path)
		if e.Kind == watch.Denied {
			f.recordDenial(e.Path)
			continue
		}

		f.checkOwnHistory(e)
		if f.recursive {
			f.checkRelatives(e)
		}

		if e.Kind == watch.Deleted {
			delete(f.latest, e.Path)
			delete(f.denied, e.Path)
			f.countDeletion(e)
		} else {
			f.latest[e.Path] = e
		}
	}
}

func (f *watchFollower) recordDenial(znode string) {
	f.denied[znode] = true
	if !f.everHidden[znode] {
		f.failf("only unreadable znodes are reported as denied", "%s", znode)
	}
}

// checkOwnHistory checks e against the earlier events of its znode.
func (f *watchFollower) checkOwnHistory(e watch.Event) {
	old, isKnown := f.latest[e.Path]
	switch {
	case !f.selects(e.Path):
		f.failf("only selected znodes have events", "%s %s", e.Kind, e.Path)
	case e.Kind == watch.Created && isKnown:
		f.failf("no creation is reported twice", "%s", e.Path)
	case e.Kind != watch.Changed:
	case !isKnown || old.Stat.Czxid != e.Stat.Czxid:
		f.failf("a change follows its znode's creation", "%s", e.Path)
	case e.Stat.Version < old.Stat.Version:
		f.failf("versions never go backwards", "%s", e.Path)
	case e.Stat.Version == old.Stat.Version && !f.everHidden[e.Path]: // a znode that is readable again is reported as changed
		f.failf("no change is reported twice", "%s", e.Path)
	case old.Kind != watch.Children && !bytes.Equal(e.Before, old.Data):
		f.failf("a change has the last reported value as the old one", "%s has %q, want %q", e.Path, e.Before, old.Data)
	}
}

// checkRelatives checks e against the events of its znode's parent and children.
func (f *watchFollower) checkRelatives(e watch.Event) {
	if f.shortLivedZnodeMayBeOutOfOrder(e) {
		return
	}

	parent := ops.Parent(e.Path)
	_, knowsParent := f.latest[parent]
	if e.Kind == watch.Created && f.selects(parent) && !knowsParent && !f.denied[parent] {
		f.failf("a creation follows the parent's", "%s", e.Path)
	}

	if e.Kind != watch.Deleted {
		return
	}
	for other := range f.latest {
		if ops.Parent(other) == e.Path && !f.mergeMayDropEarlierDeletions(other) {
			f.failf("a deletion follows the children's", "%s", e.Path)
		}
	}
}

func (f *watchFollower) countDeletion(e watch.Event) {
	if wasNeverRead(e) {
		return
	}

	f.reportedDeletions[e.Path]++
	if f.reportedDeletions[e.Path] <= f.deletions[e.Path] {
		return
	}

	f.reportedDeletions[e.Path]--
	if !f.mayVanishBelowUnreadableZnode(e) && !f.mayVanishBelowRecreatedParent(e) {
		f.failf("only deleted znodes are reported as deleted", "%s", e.Path)
	}
}

// wasNeverRead reports whether the znode of e was gone or unreadable whenever the watcher tried to read it.
func wasNeverRead(e watch.Event) bool { return e.Stat == ops.Stat{} }

func (f *watchFollower) check() {
	f.cache = nil
	await.Notify(f.showCache)
	synctest.Wait()
	f.applyObservations()

	for znode := range f.latest {
		if !f.tree.has(znode) {
			f.failf("the events end in the servers' tree", "%s does not exist", znode)
		}
	}
	for _, znode := range f.tree.subtree(root) {
		if f.selects(znode) {
			f.checkZnode(znode)
		}
	}
}

func (f *watchFollower) checkZnode(znode string) {
	want := f.tree[znode]
	e, isKnown := f.latest[znode]
	hasValue := int(e.Stat.DataLength) == len(want.data) && (f.omitsValues || bytes.Equal(e.Data, want.data))
	if !isKnown || !hasValue || want.ephemeral != (e.Stat.EphemeralOwner != 0) {
		f.failf("the events end in the servers' tree", "%s is missing or outdated", znode)
	}

	children := f.tree.countChildren(znode)
	cached, isCached := f.cache[znode]
	if !isCached || int(cached.Stat.NumChildren) != children {
		f.failf("the cache equals the servers' tree", "%s is missing or has %d children, want %d", znode, cached.Stat.NumChildren, children)
	}

	// A recursive watch reports the children themselves instead.
	if !f.recursive && int(e.Stat.NumChildren) != children && !f.fullReadMayKeepOldChildCount(e) {
		f.failf("the last event has the number of children", "%s has %d, want %d", znode, e.Stat.NumChildren, children)
	}
}

func (r *run) traceEvents(events []watch.Event) {
	r.tracef("batch:")
	for _, e := range events {
		r.tracef("  %s %s %q, %d children, synthetic %v, coalesced %v", e.Kind, e.Path, e.Data, e.Stat.NumChildren, e.Synthetic, e.Coalesced)
	}
}
