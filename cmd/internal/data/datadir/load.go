package datadir

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/zooctl/zooctl/internal/text/errtext"
)

// Load returns the subtree at root as it was at the given point. The zero Point means the end of the logs.
// The error is a [*NotFoundError] if the znode did not exist, and an [*IncompleteError] if the logs have a
// gap. A tree that fails the digest check is still returned, with [Subtree.Wrong] set.
func (d *Dir) Load(ctx context.Context, root string, at Point) (*Subtree, error) {
	if err := d.checkLoadable(); err != nil {
		return nil, err
	}

	l := &loader{Dir: d, target: at.Zxid, needsValue: subtreeMatcher(root)}
	if at.BeforeDelete {
		if err := l.setTargetBeforeDeletion(ctx, root); err != nil {
			return nil, err
		}
	}

	if !at.Time.IsZero() {
		var err error
		if l.target, err = d.zxidAt(ctx, at); err != nil {
			return nil, err
		}
		if l.target == 0 {
			l.addNote("the logs have no transaction after %v", at)
		}
	}

	r, err := l.load(ctx)
	if err != nil {
		return nil, err
	}

	s := newSubtree(r, root)
	s.Notes = l.notes
	if s.rootNode == nil && s.Wrong == nil {
		return nil, d.notFoundError(ctx, root, r.position)
	}
	if s.rootNode == nil {
		return nil, s.Wrong
	}
	return s, nil
}

func (d *Dir) checkLoadable() error {
	switch {
	case d.logsElsewhere():
		newest := d.snapshots[len(d.snapshots)-1]
		return errtext.New(ErrBadData, "no transaction logs found, so changes after the last snapshot are unknown: %s; to read only the snapshot, specify %s", specifyBothDirs, newest.Path)
	case d.isSingleFile() && len(d.logs) > 0:
		return errtext.New(ErrBadData, "cannot rebuild znodes from a transaction log without a snapshot: specify the data directory")
	}
	return nil
}

// loader holds the state of [Dir.Load]. It chooses a snapshot and replays the logs on top of it.
type loader struct {
	*Dir

	target     int64 // zxid to replay up to; 0 means the end of the logs
	needsValue func([]byte) bool
	notes      []string
}

func (l *loader) addNote(format string, args ...any) {
	l.notes = append(l.notes, fmt.Sprintf(format, args...))
}

func (l *loader) load(ctx context.Context) (*replay, error) {
	base, err := l.newestUsable(ctx, l.snapshots)
	if err != nil {
		return nil, err
	}
	l.logs = l.currentLogs()

	if l.isSingleFile() && base.endZxid > base.Zxid {
		l.addNote("clients were writing during the snapshot: it has only some of the changes from %#x to %#x", base.Zxid+1, base.endZxid)
	}

	if l.target == 0 || base.endKnown || base.Zxid == 0 || l.isSingleFile() {
		return l.replayFrom(ctx, base)
	}

	// A snapshot from before 3.6 does not record its last zxid, so base may contain changes after the target.
	// The previous snapshot is safe, because it was finished before base began.
	older, err := l.newestUsable(ctx, l.snapshots[:slices.Index(l.snapshots, base.File)])
	if err == nil {
		if r, err := l.replayFrom(ctx, older); err == nil && r.firstMismatch == nil {
			return r, nil
		}
	}

	l.addNote("%s does not say when it was finished: znodes that were deleted soon after %#x may be missing", base.Path, l.target)
	return l.replayFrom(ctx, base)
}

// newestUsable returns the newest snapshot in files that is intact and has no known change after the target.
// If there is none but the logs begin with the first transaction, it returns a snapshot with an empty Path,
// which stands for an empty tree.
func (l *loader) newestUsable(ctx context.Context, files []File) (snapshot, error) {
	var damaged []error
	var tooNew int64
	for _, f := range slices.Backward(files) {
		if l.target != 0 && f.Zxid > l.target {
			tooNew = f.Zxid
			continue
		}

		s, err := readSnapshot(ctx, f, nil)
		switch {
		case errors.Is(err, ErrBadData):
			damaged = append(damaged, err)
		case err != nil:
			return s, err
		case l.target != 0 && s.endZxid > l.target:
			tooNew = s.endZxid
		default:
			l.noteSkipped(damaged)
			if s.Zxid < 0 { // the file was renamed, and its name contains no zxid
				s.Zxid = s.endZxid
			}
			return s, nil
		}
	}

	switch {
	case l.hasFullHistory():
		l.noteSkipped(damaged)
		return snapshot{endKnown: true}, nil
	case len(damaged) > 0:
		return snapshot{}, damaged[0]
	case tooNew != 0:
		return snapshot{}, errtext.New(ErrBadData, "zxid %#x is before the oldest snapshot, which includes changes up to %#x", l.target, tooNew)
	}
	return snapshot{}, errtext.New(ErrBadData, "found transaction logs but no snapshot: %s", specifyBothDirs)
}

func (l *loader) noteSkipped(damaged []error) {
	for _, err := range damaged {
		l.addNote("%v; skipping this snapshot and replaying the logs instead", err)
	}
}

// hasFullHistory reports whether the logs begin with the server's first transaction. ZooKeeper 3.4 needs no
// snapshot in that case.
func (d *Dir) hasFullHistory() bool {
	return len(d.logs) > 0 && epochOf(d.logs[0].Zxid) <= 1 && counterOf(d.logs[0].Zxid) == 1
}

func (l *loader) replayFrom(ctx context.Context, base snapshot) (*replay, error) {
	r, err := startReplay(ctx, base, l.needsValue)
	if err != nil {
		return nil, err
	}

	skippedDamage, err := r.run(ctx, l.Dir, l.target)
	if err == nil && l.target == 0 {
		err = l.checkLogsReach(r.position.Zxid)
	}
	if err != nil {
		return nil, err
	}

	for _, bad := range skippedDamage {
		l.addNote("%v", bad)
	}
	return r, nil
}

// checkLogsReach returns an error if a file name shows that there were transactions after end, the last zxid
// that could be replayed.
func (d *Dir) checkLogsReach(end int64) error {
	for _, f := range slices.Backward(d.snapshots) {
		if f.Zxid > end && counterOf(f.Zxid) != 0 {
			text := fmt.Sprintf("the snapshot is damaged, and the logs end before it, at %#x", end)
			return newIncompleteError(&Damage{File: f.Path, Text: text, kind: gap}, end)
		}
	}

	for _, f := range d.logs {
		if f.Zxid > end+1 && counterOf(f.Zxid) != 1 {
			text := fmt.Sprintf("the transactions between %#x and %#x are missing", end, f.Zxid)
			return newIncompleteError(&Damage{File: f.Path, Text: text, kind: gap}, end)
		}
	}
	return nil
}
