package job_test

import (
	"context"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/zooctl/zooctl/recipes/internal/job"
)

func TestWorkerIsFailingWhileItsFailuresSucceedElsewhere(t *testing.T) {
	// A word is a try: "ok" succeeds, and the others fail on work that is done elsewhere, dead, or stays open.
	for tries, want := range map[string][]bool{
		"done1 done2 done3":             {true},
		"done1 dead1 done2 open1 done3": {true},
		"done1 done2 done3 ok":          {true, false},
		"done1 done2 ok done3":          nil,
		"dead1 dead2 dead3 open1 open2": nil,
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithCancel(t.Context())
			h := job.NewHealth()
			var published []bool
			go h.Monitor(ctx, func(_ context.Context, ids []string) (map[string]job.FinalState, error) {
				fates := map[string]job.FinalState{}
				for _, id := range ids {
					fates[id] = map[string]job.FinalState{"done": job.DoneElsewhere, "dead": job.Inconclusive}[id[:4]]
				}
				return fates, nil
			}, func(_ context.Context, failing bool) error {
				published = append(published, failing)
				return nil
			})
			for id := range strings.FieldsSeq(tries) {
				verdict := job.Failed
				if id == "ok" {
					verdict = job.Done
				}
				h.Record(id, verdict)
				time.Sleep(time.Minute)
			}
			cancel()
			synctest.Wait()
			if !slices.Equal(published, want) {
				t.Errorf("%s: failing was %v, want %v", tries, published, want)
			}
		})
	}
}
