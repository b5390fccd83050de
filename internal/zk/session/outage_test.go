package session

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestOutageIsReportedAtGrowingIntervals(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var o OutageLimiter
		for range 2 {
			var seconds []int
			for second := range 240 {
				if o.ShouldReport(errors.New("refused")) {
					seconds = append(seconds, second)
				}
				time.Sleep(time.Second)
			}
			assert.Equal(t, []int{0, 15, 45, 105, 225}, seconds, "seconds at which the outage was reported")
			o.ShouldReport(nil)
		}
	})
}
