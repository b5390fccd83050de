package rollback

import (
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestWaitForOldLeasesIsReportedOncePerDataLoss(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var got []string
		ctx := WithNotice(t.Context(), func(line string) { got = append(got, line) })

		assert.NoError(t, AwaitOldLeases(ctx, "intact:2181"))
		assert.Empty(t, got, "messages without a data loss")

		for range 2 {
			got = nil
			RecordOldLeases([]string{"restored:2181"}, 40*time.Second)
			var waits sync.WaitGroup
			for range 3 {
				waits.Go(func() { assert.NoError(t, AwaitOldLeases(ctx, "restored:2181")) })
			}
			waits.Wait()
			assert.Equal(t, []string{"waiting 40s, because jobs from before the data loss may still be running"}, got, "messages")
		}
	})
}
