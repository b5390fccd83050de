package status

import (
	"encoding/json"
	"time"

	"github.com/zooctl/zooctl/internal/zk/recipelayout"
)

// readOnce reads the znodes in which 'lock run --once' and '--once-per' record the last success and the last
// attempt. Their paths are basePath plus a suffix.
func (r *reader) once(stem string) *Recipe {
	done, _, doneRead := r.readRunRecord(stem + recipelayout.DoneSuffix)
	tried, firstTry, triedRead := r.readRunRecord(stem + recipelayout.TriedSuffix)
	if doneRead && triedRead && done.Began.IsZero() && tried.Began.IsZero() {
		return nil
	}
	recipe := &Recipe{State: Done, Success: timeIf(done.Began, doneRead), By: clientName(done.Who), Process: clientName(done.Process), Final: done.Once}
	last := done
	if tried.Began.After(done.Began) || !triedRead {
		last = tried
		recipe.State = Tried
		recipe.Tried = timeIf(earlier(firstTry, tried.Began), triedRead)
		if end := tried.Failure; end != nil && isValidJSONTime(end.At) {
			recipe.Failure = &Failure{At: end.At.UTC(), Who: clientName(end.Who), Process: clientName(end.Process), Reason: clientName(end.Reason())}
			recipe.State = Failed
			recipe.Trouble = "the last try, by " + recipe.Failure.Who + ", has failed: " + recipe.Failure.Reason
		}
	}
	if len(last.Paths) > 1 {
		recipe.Locks = last.Paths
	}
	return recipe
}

// readRunRecord returns a run record and its znode's creation time. Both are zero if the znode is missing or
// is not a run record, since applications may use the same name suffixes.
func (r *reader) readRunRecord(path string) (run recipelayout.Run, since time.Time, ok bool) {
	z, ok := r.one(path, wantValue)
	err := json.Unmarshal(z.Data, &run)
	run = run.Own()
	if err != nil || run.Began.IsZero() {
		return recipelayout.Run{}, time.Time{}, ok
	}
	if !isValidJSONTime(run.Began) {
		return recipelayout.Run{}, time.Time{}, ok
	}
	return run, created(z.Stat), ok
}

// isValidJSONTime reports whether t can be encoded in JSON.
func isValidJSONTime(t time.Time) bool { return t.UTC().Year() >= 1 && t.UTC().Year() <= 9999 }
