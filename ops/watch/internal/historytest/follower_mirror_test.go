package historytest

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/zooctl/zooctl/internal/ops/folder"
	"github.com/zooctl/zooctl/internal/ops/mirror"
	"github.com/zooctl/zooctl/internal/zk/zpath"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/watch"
)

// restoreTime is how long the help promises to wait for the rest of a restore.
const restoreTime = 20 * time.Second

// mirrorSpec describes a command line of 'zooctl mirror'.
type mirrorSpec struct{ deleteExtra, once bool }

// mirrorFollower copies the tree into a directory, as 'zooctl mirror' does.
type mirrorFollower struct {
	*run
	mirrorSpec

	dir         string
	shouldCrash atomic.Bool
	foreign     []string // the files that the test has written

	lastCopy     files // the directory when it last equaled the tree
	lastCopyOf   int   // index of that state
	hasRecovered bool  // from the data loss
}

func mirrorOf(spec mirrorSpec) func(*run) follower {
	return func(r *run) follower {
		return &mirrorFollower{run: r, mirrorSpec: spec, dir: r.t.TempDir()}
	}
}

func (f *mirrorFollower) follow(ctx context.Context, p *process) error {
	if !f.once {
		return f.copyTree(ctx, p)
	}

	before, err := readFiles(f.dir)
	if err != nil {
		return err
	}
	if err := f.copyTree(ctx, p); !errors.Is(err, ops.ErrNoNode) {
		return err
	}

	p.observe(func() { f.checkRefusal(p, before) })
	return nil
}

func (f *mirrorFollower) copyTree(ctx context.Context, p *process) error {
	top := f.followerPath(root)
	opts := watch.Options{Paths: []string{top}, Recursive: true, Values: true}
	retainer := mirror.Retainer{Top: top, Dir: f.dir}
	if !f.once {
		retainer.OnWait = func() { p.onMessage("the servers have lost their data, so the files are kept") }
	}
	retainer.AddTo(&opts)

	w, err := p.open(ctx, opts)
	if err != nil {
		return err
	}
	defer w.Close()

	report := func(problem mirror.Problem) { p.observe(func() { f.checkProblem(problem) }) }
	m, err := mirror.New(w, top, f.dir, mirror.Options{DeleteExtra: f.deleteExtra, MustExist: f.once, Report: report})
	if err != nil {
		return err
	}
	defer m.Close()

	for !f.once {
		events, err := w.Next(ctx)
		if err != nil {
			return err
		}
		p.observe(func() { f.traceEvents(events) })

		if f.shouldCrash.Swap(false) {
			return cmp.Or(m.Apply(events[:(len(events)+1)/2]), errCrashed)
		}
		if err := m.Apply(events); err != nil {
			return err
		}
	}
	return nil
}

func (f *mirrorFollower) crashInNextBatch() { f.shouldCrash.Store(true) }

// writeForeignFile writes a file in the place of a znode, if that place is free and its directory exists.
func (f *mirrorFollower) writeForeignFile(znode string) {
	// A mirror rejects a directory that it has not claimed, and an exact one may delete the file.
	if f.lastCopy == nil || f.deleteExtra {
		return
	}

	name := fileName(znode)
	full := filepath.Join(f.dir, name)
	if _, err := os.Lstat(full); err != nil && os.WriteFile(full, []byte("foreign"), 0o600) == nil {
		f.foreign = append(f.foreign, name)
	}
}

func (f *mirrorFollower) checkProblem(p mirror.Problem) {
	f.tracef("problem: %s: %v", p.File, p.Err)
	if len(f.foreign) == 0 && len(f.everHidden) == 0 {
		f.failf("a mirror reports only real problems", "%s: %v", p.File, p.Err)
	}
}

// checkRefusal checks a run with --once that has found no root.
func (f *mirrorFollower) checkRefusal(p *process, before files) {
	if !p.hasSeen(f.lacksRoot) {
		f.failf("--once fails only if the root is missing or lost", "the root has existed all the time")
	}
	if after := f.readFiles(); !maps.Equal(after, before) {
		f.failf("--once changes no file if it fails", "got %q, want %q", after, before)
	}
}

// lacksRoot reports whether --once may refuse to copy t.
func (f *mirrorFollower) lacksRoot(t tree) bool {
	return !t.has(root) || (f.hasLostData() && t.isEmpty())
}

func (f *mirrorFollower) check() {
	if f.hasLostData() && !f.hasRecovered && !f.awaitRecovery() {
		return
	}
	if f.once && f.lacksRoot(f.tree) {
		return
	}

	all := f.readFiles()
	f.checkForeignFiles(all)
	f.checkRecords(all)

	got, want := all.ofZnodes(), filesOf(f.tree)
	isOccupied := func(name, _ string) bool { return f.isOccupied(name, want[name] == directory) }
	maps.DeleteFunc(got, isOccupied)
	maps.DeleteFunc(want, isOccupied)
	if !maps.Equal(got, want) {
		f.failf("the files equal the servers' tree", "got %q, want %q", got, want)
	}
	f.lastCopy, f.lastCopyOf = got, f.now()
}

// awaitRecovery checks a mirror after a data loss. It reports whether the mirror must now equal the tree.
func (f *mirrorFollower) awaitRecovery() bool {
	hadExactCopy := len(f.lastCopy) > 0 && f.lastCopyOf == f.lossAt-1 && len(f.foreign) == 0
	if hadExactCopy && f.isRestoreUnfinished() {
		if got := f.readFiles().ofZnodes(); !maps.Equal(got, f.lastCopy) {
			f.failf("a mirror keeps its files during a restore", "got %q, want %q", got, f.lastCopy)
		}
		return false
	}
	if f.tree.isEmpty() {
		return false
	}

	patience := 2 * time.Second
	if !hadExactCopy || !f.isRestored(f.tree) || f.mayMissEndOfRestore() {
		patience += restoreTime
	}
	f.sleep(patience)

	// The batch that ends the wait may be the one in which the mirror crashes.
	if !f.isRunning() && !f.process.hasSucceeded {
		f.catchUp()
		return false
	}

	f.hasRecovered = true
	return true
}

// isRestoreUnfinished reports whether the lost znodes have not returned yet, and still have time to.
func (f *mirrorFollower) isRestoreUnfinished() bool {
	return !slices.ContainsFunc(f.states[f.lossAt:], func(s state) bool {
		return !s.tree.isEmpty() && (f.isRestored(s.tree) || time.Since(s.since) >= restoreTime)
	})
}

// isRestored reports whether t has as many znodes as the mirror had copied.
func (f *mirrorFollower) isRestored(t tree) bool { return len(t)-1 >= f.lastCopy.countZnodes() }

func (f *mirrorFollower) checkForeignFiles(all files) {
	for _, name := range f.foreign {
		if all[name] != "foreign" {
			f.failf("a mirror harms no foreign file", "%s", name)
		}
	}
}

// checkRecords checks the metadata files that 'zooctl apply' relies on.
func (f *mirrorFollower) checkRecords(all files) {
	if missing := all[folder.Missing]; missing != "" && len(f.foreign) == 0 {
		f.failf("a complete mirror lists nothing as missing", "%q", missing)
	}

	for _, znode := range f.tree.subtree(root) {
		name := fileName(znode)
		content, exists := all[name]
		if !exists || content == directory || f.isOccupied(name, false) {
			continue
		}

		if all.manifestHas(folder.EphemeralMark+name) != f.tree[znode].ephemeral {
			f.failf("exactly the ephemeral znodes are marked", "%s", name)
		}
	}
}

// isOccupied reports whether a foreign file is in the way of name, or keeps it a directory although it should be none.
func (f *mirrorFollower) isOccupied(name string, shouldBeDirectory bool) bool {
	return slices.ContainsFunc(f.foreign, func(foreign string) bool {
		isAbove := strings.HasPrefix(foreign, name+"/")
		return zpath.Within("/"+name, "/"+foreign) || (isAbove && !shouldBeDirectory)
	})
}

func (f *mirrorFollower) readFiles() files {
	all, err := readFiles(f.dir)
	if err != nil {
		f.failf("the directory is readable", "%v", err)
	}
	return all
}
