package job_test

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/recipes/internal/job"
)

func TestWorkerIsMarkedFailingIfItFailsJobsThatOtherWorkersComplete(t *testing.T) {
	// Each map key lists the jobs that the worker runs. The job "ok" succeeds, and all others fail. The name of a
	// failed job says what happens to it later: another worker completes it (done), it fails permanently (dead), or it
	// stays unfinished (open). The prefix "last-" marks a job that dies on this worker.
	for attempts, want := range map[string][]job.Trust{
		"done1 done2 done3":                {job.Failing},
		"done1 dead1 done2 open1 done3":    {job.Suspect, job.Failing},
		"done1 done2 done3 ok":             {job.Failing, job.Trusted},
		"done1 done2 ok done3":             nil,
		"dead1 dead2 dead3 open1 open2":    {job.Suspect},
		"open1 open2 open3 ok":             {job.Suspect, job.Trusted},
		"open1 open2 open1 open2":          nil,
		"last-done1 last-done2 last-done3": {job.Suspect},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithCancel(t.Context())
			h := job.NewStanding()
			var published []job.Trust
			go h.Monitor(ctx, func(_ context.Context, ids []string) (map[string]job.FinalState, error) {
				states := map[string]job.FinalState{}
				for _, id := range ids {
					states[id] = map[string]job.FinalState{"done": job.DoneElsewhere, "dead": job.Inconclusive}[id[:4]]
				}
				return states, nil
			}, func(_ context.Context, s job.Trust) error {
				published = append(published, s)
				return nil
			}, t.Logf)
			synctest.Wait()

			for id := range strings.FieldsSeq(attempts) {
				verdict := job.Failed
				if id == "ok" {
					verdict = job.Done
				}
				id, isLast := strings.CutPrefix(id, "last-")
				h.Record(id, verdict)
				if isLast {
					h.Forget(id)
				}
				time.Sleep(time.Minute)
			}

			cancel()
			synctest.Wait()
			assert.Equal(t, want, published, "published standings after the attempts %q", attempts)
		})
	}
}
