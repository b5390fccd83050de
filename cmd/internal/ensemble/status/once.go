package status

import (
	"time"

	"github.com/zooctl/zooctl/internal/zk/recipelayout"
)

// readOnce reads the znodes in which 'lock run --once' and '--once-per' record the last success and the last
// attempt. Their paths are basePath plus a suffix.
func (r *reader) readOnce(basePath string) *Recipe {
	done, _, doneRead := r.readRunRecord(basePath + recipelayout.DoneSuffix)
	tried, firstTry, triedRead := r.readRunRecord(basePath + recipelayout.TriedSuffix)
	if doneRead && triedRead && done.Began.IsZero() && tried.Began.IsZero() {
		return nil
	}

	recipe := &Recipe{State: Done, Success: knownTimeIf(done.Began, doneRead), By: sanitizeName(done.Who), Process: sanitizeName(done.Process), Final: done.Once}
	last := done
	if tried.Began.After(done.Began) || !triedRead {
		last = tried
		recipe.State = Tried
		recipe.Tried = knownTimeIf(earlier(firstTry, tried.Began), triedRead)
		if end := tried.Failure; end != nil && isValidJSONTime(end.At) {
			recipe.Failure = &Failure{At: end.At.UTC(), Who: sanitizeName(end.Who), Process: sanitizeName(end.Process), Reason: sanitizeName(end.Reason())}
			recipe.State = Failed
			recipe.Trouble = "the last try, by " + recipe.Failure.Who + ", has failed: " + recipe.Failure.Reason
		}
	}

	recipe.lastRecord = last.Began.UTC()
	if len(last.Paths) > 1 {
		recipe.Locks = last.Paths
	}
	return recipe
}

// readRunRecord returns a run record and its znode's creation time. Both are zero if the znode is missing or
// is not a run record, since applications may use the same name suffixes.
func (r *reader) readRunRecord(path string) (run recipelayout.RunRecord, since time.Time, ok bool) {
	z, ok := r.readZnode(path, wantValue)
	run, _, err := recipelayout.ParseRunRecord(z.Data)
	if err != nil || run.Began.IsZero() {
		return recipelayout.RunRecord{}, time.Time{}, ok
	}
	if !isValidJSONTime(run.Began) {
		return recipelayout.RunRecord{}, time.Time{}, ok
	}
	return run, creationTime(z.Stat), ok
}

// isValidJSONTime reports whether t can be encoded in JSON.
func isValidJSONTime(t time.Time) bool { return t.UTC().Year() >= 1 && t.UTC().Year() <= 9999 }
