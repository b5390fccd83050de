package session

import (
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"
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
			if want := []int{0, 15, 45, 105, 225}; !slices.Equal(seconds, want) {
				t.Errorf("%v, want %v", seconds, want)
			}
			o.ShouldReport(nil)
		}
	})
}
