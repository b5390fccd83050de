package datadir

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"github.com/zooctl/zooctl/internal/text/errtext"
)

// Severity is the effect of a finding on the next start of the server.
type Severity string

// Severity levels, from most to least severe.
const (
	Fatal   Severity = "fatal"   // the server does not start
	Loss    Severity = "loss"    // if the server starts, it has an incorrect or outdated tree
	Warning Severity = "warning" // a file is damaged, misnamed, ignored or inaccessible, but no data loss was found
	Info    Severity = "info"    // a harmless leftover of normal operation or a crash
)

// Finding describes a problem in a data file and how to fix it.
type Finding struct {
	Severity Severity `json:"severity"`
	File     string   `json:"file"`
	Offset   int64    `json:"offset"`
	Problem  string   `json:"problem"`
	Remedy   string   `json:"remedy"`
	Command  string   `json:"command,omitempty"` // sh command that applies the remedy; set only if it loses no data
}

// Report predicts what would happen if Apache ZooKeeper 3.9 started from the files.
type Report struct {
	At       Point  // last transaction that the server would recover
	Snapshot string // snapshot that the server would start from
	DataDir  string // required dataDir setting, if the user specified a parent directory
	Znodes   int
	Replayed int // transactions after the snapshot
	Digests  int // replayed transactions whose digest matches the tree

	Snapshots, Logs, Transactions int // totals read

	// MayRefuse is set if the logs have a gap after the snapshot. Whether a server starts then depends on its release.
	MayRefuse bool

	Findings []Finding
	Spare    []File // files that can be deleted; empty unless the report is healthy
	OneFile  bool   // a single file was verified, so the report does not predict whether a server starts
}

// Has reports whether any finding has one of the given severities.
func (r *Report) Has(severities ...Severity) bool {
	return slices.ContainsFunc(r.Findings, func(f Finding) bool { return slices.Contains(severities, f.Severity) })
}

// Healthy reports whether no finding is more severe than Info.
func (r *Report) Healthy() bool { return !r.Has(Fatal, Loss, Warning) }

// minRetainedSnapshots is the minimum value of autopurge.snapRetainCount.
const minRetainedSnapshots = 3

// checker builds the Report for [Dir.Check].
type checker struct {
	*Dir
	Report

	intactSnapshots []snapshot // undamaged snapshots that a server can read under their names, oldest first
	replay          *replay

	lacksData bool // replaying the files yields no tree, or an incorrect tree
}

func (c *checker) add(f Finding) {
	if c.spool != nil { // shell commands cannot repair files inside an archive
		f.Command = ""
	}
	c.Findings = append(c.Findings, f)
}

func (c *checker) addFileFinding(s Severity, file, problem string, r remedy) {
	c.add(Finding{Severity: s, File: file, Problem: problem, Remedy: r.text, Command: r.command})
}

func (c *checker) addDamage(s Severity, bad *Damage, effect string, r remedy) {
	c.add(Finding{Severity: s, File: bad.File, Offset: bad.Offset, Problem: bad.Text + effect, Remedy: r.text, Command: r.command})
}

// Check verifies all snapshots, logs and epoch files, and reports the problems found.
func (d *Dir) Check(ctx context.Context) (*Report, error) {
	if d.logsElsewhere() {
		return nil, errtext.New(ErrBadData, "no transaction logs found: %s", specifyBothDirs)
	}

	c, err := d.checkContent(ctx)
	if err != nil {
		return nil, err
	}
	if d.isSingleFile() {
		return &c.Report, nil
	}

	c.checkDirs()
	c.checkNames()
	c.checkMyID()
	if d.spool == nil {
		if err := c.checkIgnored(ctx); err != nil {
			return nil, err
		}
		c.checkOwners()
	}

	if d.inSubdir {
		c.DataDir = stripVersionDir(d.dataDir)
	}

	if err := c.checkEpochs(c.At.Zxid); err != nil {
		return nil, err
	}

	order := []Severity{Fatal, Loss, Warning, Info}
	slices.SortStableFunc(c.Findings, func(a, b Finding) int { return slices.Index(order, a.Severity) - slices.Index(order, b.Severity) })

	if c.Healthy() && d.spool == nil {
		c.Spare = c.unneededFiles()
	}
	return &c.Report, nil
}

// checkContent reads the snapshots and replays the logs, without checking that they are in the right
// directories.
func (d *Dir) checkContent(ctx context.Context) (*checker, error) {
	c := &checker{Dir: d, Snapshots: len(d.snapshots), OneFile: d.isSingleFile()}
	if err := c.checkSnapshots(ctx); err != nil {
		return nil, err
	}
	d.logs = d.currentLogs()
	c.Logs = len(d.logs)

	base := snapshot{endKnown: true}
	if len(c.intactSnapshots) > 0 {
		base = c.intactSnapshots[len(c.intactSnapshots)-1]
	}
	if base.maxValueLen > d.settings.maxRecordLength() {
		bad := &Damage{File: base.Path, Offset: base.maxValueOffset, Text: fmt.Sprintf("a value has %d bytes, more than jute.maxbuffer allows", base.maxValueLen)}
		c.addDamage(Fatal, bad, "", remedy{text: raiseMaxBuffer(base.maxValueLen)})
	}

	var err error
	c.replay, err = startReplay(ctx, base, func([]byte) bool { return false })
	if err != nil {
		return nil, err
	}
	if err := c.checkLogs(ctx); err != nil {
		return nil, err
	}

	c.At = c.replay.position
	c.At.Zxid = max(c.At.Zxid, 0) // the zxid is -1 if the snapshot's file name contains none
	c.Snapshot = base.Path
	c.Znodes = len(c.replay.znodes)
	if !d.isSingleFile() {
		c.checkTree()
	}

	c.lacksData = c.Has(Fatal, Loss)
	c.replay = nil // free the tree, since checkMisplaced may build another
	return c, nil
}

// checkSnapshots verifies each snapshot and collects the usable ones. If none is usable, it adds a finding
// unless the server can start from its logs alone without losing data.
func (c *checker) checkSnapshots(ctx context.Context) error {
	running, misnamed := c.WriterPID() != 0, false
	for i, f := range c.snapshots {
		s, err := readSnapshot(ctx, f, nil)
		bad, damaged := errors.AsType[*Damage](err)
		switch {
		case damaged && bad.kind == truncated && running && i == len(c.snapshots)-1:
			c.addDamage(Info, bad, "; the server may be writing it", textRemedy("none"))
		case damaged:
			c.addDamage(Warning, bad, "; the server skips it", moveAsideRemedy(f.Path, ", since autopurge may count it as a good one"))
		case err != nil:
			return err
		case nameForContent(f.Path, s.compression) != f.Path && !c.isSingleFile():
			misnamed = true
			name := nameForContent(f.Path, s.compression)
			c.addFileFinding(Warning, f.Path, "the name does not fit the compression; the server skips it", renameRemedy(f.Path, name, "rename the file to "+filepath.Base(name)))
		default:
			c.intactSnapshots = append(c.intactSnapshots, s)
		}
	}

	if len(c.intactSnapshots) > 0 || c.isSingleFile() {
		return nil
	}

	problem, nextStep := "there is no intact snapshot", "restore a snapshot, or "+resyncFromLeaderHint
	trusted := c.settings.trustEmptySnapshot && len(c.snapshots) == 0
	switch {
	case trusted && c.hasFullHistory():
		return nil
	case trusted:
		c.addFileFinding(Loss, c.dataDir, problem+", and with snapshot.trust.empty the server starts from the rest of its logs", remedy{text: nextStep})
		return nil
	case misnamed:
		c.addFileFinding(Fatal, c.dataDir, problem+" under its right name", textRemedy("rename the snapshots, as the other findings say"))
		return nil
	case c.hasFullHistory():
		nextStep = "since the logs begin with the first transaction, start once with -Dzookeeper.snapshot.trust.empty=true and without damaged snapshots; 3.4 needs no flag"
	}

	if c.settings.configFile == "" {
		nextStep = specifyBothDirs + "; otherwise " + nextStep
	}
	c.addFileFinding(Fatal, c.dataDir, problem, remedy{text: nextStep})
	return nil
}

// checkTree reports digest mismatches from the replay, and transactions missing at the end of the logs.
func (c *checker) checkTree() {
	r := c.replay
	c.Replayed = r.appliedTxns
	c.Digests = r.digestsMatched

	if c.Has(Fatal, Loss) { // an earlier finding already explains any mismatch
		return
	}
	if r.firstMismatch != nil {
		c.addDamage(Loss, r.firstMismatch, "", textRemedy("%s; %s", c.compareWithReplica(), resyncFromLeaderHint))
	}

	err := r.checkEndOfLogs(c.Dir, 0)
	if err == nil {
		err = c.checkLogsReach(r.position.Zxid)
	}
	if err != nil {
		problem := fmt.Sprintf("the logs end at %#x, and the name or content of a file shows that there were later transactions", r.position.Zxid)
		c.add(Finding{Severity: Loss, File: c.logDir, Problem: problem, Remedy: "restore the missing log; or " + resyncFromLeaderHint})
	}
}

// unneededFiles returns the files that the newest intact snapshots do not need.
func (c *checker) unneededFiles() []File {
	if len(c.intactSnapshots) < minRetainedSnapshots {
		return nil
	}
	oldest := c.intactSnapshots[len(c.intactSnapshots)-minRetainedSnapshots].File
	snapshots := c.snapshots[:slices.Index(c.snapshots, oldest)]
	logs := c.logs[:len(c.logs)-len(c.logsAfter(oldest.Zxid))]
	return slices.Concat(snapshots, logs)
}
