package datadir

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"github.com/zooctl/zooctl/internal/errtext"
)

// Severity is the effect of a finding on the next start of the server.
type Severity string

// The severities, the worst first.
const (
	Fatal   Severity = "fatal"   // the server does not start
	Loss    Severity = "loss"    // it starts with a wrong or older tree
	Warning Severity = "warning" // it starts, but a file is damaged
	Info    Severity = "info"    // normal operation or a crash leaves this
)

// Finding is something wrong in the files.
type Finding struct {
	Severity Severity `json:"severity"`
	File     string   `json:"file"`
	Offset   int64    `json:"offset"`
	Problem  string   `json:"problem"`
	Remedy   string   `json:"remedy"`
}

// Report says what Apache ZooKeeper 3.9 would make of the files.
type Report struct {
	At       Point  // of the tree that the server would have
	Snapshot string // from which it would start
	Znodes   int
	Replayed int // transactions after the snapshot
	Digests  int // of those that match the tree

	Snapshots, Logs, Transactions int // that were read

	Findings []Finding
	Spare    []File // which can be deleted; none unless the report is sound
	OneFile  bool   // only the checksums of one file were verified
}

// Has reports whether a finding has one of the severities.
func (r *Report) Has(severities ...Severity) bool {
	return slices.ContainsFunc(r.Findings, func(f Finding) bool { return slices.Contains(severities, f.Severity) })
}

// Sound reports whether the server starts with all its data, and no file is damaged.
func (r *Report) Sound() bool { return !r.Has(Fatal, Loss, Warning) }

// keptSnapshots is the least autopurge.snapRetainCount.
const keptSnapshots = 3

const moveOut = "move the file out of " + versionDir

const resync = "in an ensemble with a healthy quorum, move this server's version-2 away, and it copies the leader's tree"

type checker struct {
	*Dir
	Report

	intact []snapshot // oldest first
	replay *replay
}

func (c *checker) add(f Finding) { c.Findings = append(c.Findings, f) }

func (c *checker) addDamage(s Severity, bad *Damage, effect, remedy string) {
	c.add(Finding{Severity: s, File: bad.File, Offset: bad.Offset, Problem: bad.Text + effect, Remedy: remedy})
}

// Check reads all files.
func (d *Dir) Check(ctx context.Context) (*Report, error) {
	if d.logsElsewhere() {
		return nil, errtext.New(ErrData, "it has no logs: %s", nameBothFolders)
	}
	c := &checker{Dir: d, Report: Report{Snapshots: len(d.snapshots), Logs: len(d.logs), OneFile: d.single()}}
	if err := c.checkSnapshots(ctx); err != nil {
		return nil, err
	}
	base := snapshot{endKnown: true}
	if len(c.intact) > 0 {
		base = c.intact[len(c.intact)-1]
	}
	var err error
	c.replay, err = startReplay(ctx, base, func([]byte) bool { return false })
	if err != nil {
		return nil, err
	}
	if err := c.checkLogs(ctx); err != nil {
		return nil, err
	}
	c.At = c.replay.at
	c.At.Zxid = max(c.At.Zxid, 0) // a renamed snapshot has none
	c.Snapshot = base.Path
	c.Znodes = len(c.replay.znodes)
	if d.single() {
		return &c.Report, nil
	}
	c.checkTree()
	c.checkFolders()
	c.checkNames()
	if err := c.checkEpochs(c.At.Zxid); err != nil {
		return nil, err
	}
	order := []Severity{Fatal, Loss, Warning, Info}
	slices.SortStableFunc(c.Findings, func(a, b Finding) int { return slices.Index(order, a.Severity) - slices.Index(order, b.Severity) })
	if c.Sound() {
		c.Spare = c.unneededFiles()
	}
	return &c.Report, nil
}

func (c *checker) checkSnapshots(ctx context.Context) error {
	running := c.Writer() != 0
	for i, f := range c.snapshots {
		s, err := readSnapshot(ctx, f, nil)
		bad, damaged := errors.AsType[*Damage](err)
		switch {
		case damaged && bad.harm == cut && running && i == len(c.snapshots)-1:
			c.addDamage(Info, bad, "; the server may be writing it", "none")
		case damaged:
			c.addDamage(Warning, bad, "; the server skips it", moveOut+", since autopurge may count it as a good one")
		case err != nil:
			return err
		default:
			c.intact = append(c.intact, s)
		}
	}
	if len(c.intact) > 0 || c.single() {
		return nil
	}
	remedy := nameBothFolders + "; otherwise restore a snapshot, or " + resync
	if c.fromTheStart() {
		remedy = nameBothFolders + "; otherwise, since the logs begin with the first transaction, start once with -Dzookeeper.snapshot.trust.empty=true and without damaged snapshots; 3.4 needs no flag"
	}
	c.add(Finding{Severity: Fatal, File: c.dataDir, Problem: "there is no intact snapshot", Remedy: remedy})
	return nil
}

// checkTree looks at the result of the replay.
func (c *checker) checkTree() {
	r := c.replay
	c.Replayed = r.applied
	c.Digests = r.matched
	if c.Has(Fatal, Loss) { // the cause is known
		return
	}
	if r.firstMismatch != nil {
		c.addDamage(Loss, r.firstMismatch, "", "'zooctl diff' with another server's directory shows the znodes; "+resync)
	}
	err := r.stopAtEnd(c.Dir, 0)
	if err == nil {
		err = c.checkLogsReach(r.at.Zxid)
	}
	if err != nil {
		problem := fmt.Sprintf("the logs end at %#x, and the name or content of a file shows that there were later transactions", r.at.Zxid)
		c.add(Finding{Severity: Loss, File: c.logDir, Problem: problem, Remedy: "restore the missing log; or " + resync})
	}
}

// checkFolders finds files in the wrong one of two folders.
func (c *checker) checkFolders() {
	for _, kind := range []struct {
		files  []File
		folder string
	}{{c.snapshots, c.dataDir}, {c.logs, c.logDir}} {
		misplaced := slices.IndexFunc(kind.files, func(f File) bool { return filepath.Dir(f.Path) != kind.folder })
		if misplaced >= 0 {
			problem := "with a dataLogDir, the server refuses logs among its snapshots, and snapshots among its logs"
			c.add(Finding{Severity: Fatal, File: kind.files[misplaced].Path, Problem: problem, Remedy: "move all such files to " + kind.folder})
		}
	}
}

// checkNames finds files that an operator has probably meant to put aside.
func (c *checker) checkNames() {
	for _, f := range slices.Concat(c.snapshots, c.logs) {
		if f.renamed() {
			problem := "a suffix hides no file: the server takes it for one of its own"
			c.add(Finding{Severity: Warning, File: f.Path, Problem: problem, Remedy: "if it is a copy, " + moveOut + "; otherwise remove the suffix"})
		}
	}
}

// unneededFiles returns the files that the newest intact snapshots do not need.
func (c *checker) unneededFiles() []File {
	if len(c.intact) < keptSnapshots {
		return nil
	}
	oldest := c.intact[len(c.intact)-keptSnapshots].File
	snapshots := c.snapshots[:slices.Index(c.snapshots, oldest)]
	logs := c.logs[:len(c.logs)-len(c.logsAfter(oldest.Zxid))]
	return slices.Concat(snapshots, logs)
}
