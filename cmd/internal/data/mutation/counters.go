package mutation

import (
	"fmt"
	"slices"

	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/internal/zk/zpath"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/backup"
)

// maxUnannouncedSteps is the number of counter steps that a command takes without mentioning their cost.
const maxUnannouncedSteps = 100_000

// LostCounters lists the znodes whose counters stay lower than the source records.
type LostCounters struct {
	Skipped []string     // they do not fit --max-advance
	Needed  int64        // the --max-advance that they need
	Refused ops.Failures // the servers refused to advance them

	// SkippedFatal and RefusedFatal are the [backup.CounterReport.Fatal] of Skipped and Refused.
	SkippedFatal, RefusedFatal bool
}

func (l *LostCounters) add(r backup.CounterReport) {
	if len(r.Skipped) > 0 {
		l.Skipped = slices.Compact(slices.Sorted(slices.Values(append(l.Skipped, r.Skipped...))))
		l.Needed = max(l.Needed, r.Needed) // undo applies the limit to each subtree
		l.SkippedFatal = l.SkippedFatal || r.Fatal
	}
	if len(r.Refused) > 0 {
		l.Refused = append(l.Refused, r.Refused...)
		l.RefusedFatal = l.RefusedFatal || r.Fatal
	}
}

// SkippedError returns an error that explains the consequence of the skipped counters, or nil if there are none.
func (l *LostCounters) SkippedError() error {
	if len(l.Skipped) == 0 {
		return nil
	}
	return errtext.New(backup.ErrCounters, "sequence numbers may repeat at %s, because restoring the counters exceeds --max-advance: it takes %s; "+
		"repeated numbers are harmless for a lock, but an application that uses them as IDs can lose data", zpath.Summarize(l.Skipped), describeSteps(l.Needed))
}

// RefusedWarning returns the warning about the refused counters, or "" if there are none.
func (l *LostCounters) RefusedWarning() string {
	if len(l.Refused) == 0 {
		return ""
	}
	var paths []string
	for _, f := range l.Refused {
		paths = append(paths, f.Path)
	}
	return fmt.Sprintf("%s: %v; zooctl must be able to create and delete a child there", zpath.Summarize(paths), l.Refused[0].Err)
}

// describeSteps formats a number of counter steps, with their cost if it is significant.
func describeSteps(steps int64) string {
	const logBytesPerStep = 120 // on Apache ZooKeeper, with a short path
	if steps <= maxUnannouncedSteps {
		return fmt.Sprintf("%d steps", steps)
	}
	return fmt.Sprintf("%d steps, which write roughly %d MB to each server's transaction log", steps, steps*logBytesPerStep/1e6)
}

// announceSteps tells a user who can still stop the command that its counters are costly. It reports whether they
// are.
func (g *Gate) announceSteps(steps int64) bool {
	costly := steps > maxUnannouncedSteps
	if costly && (g.DryRun != nil || g.Attended) {
		g.Notice("advancing the counters takes " + describeSteps(steps) + "; use --max-advance to set a limit")
	}
	return costly
}
