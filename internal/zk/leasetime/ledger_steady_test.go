package leasetime

import (
	"testing"
	"time"
)

func TestLatePingDelaysOnlyAHolderThatHasNoMarginToSpare(t *testing.T) {
	t.Parallel()
	const late = 6 * time.Second
	for timeout, want := range map[time.Duration]bool{DefaultTimeout: false, 10 * time.Minute: true} {
		var k ExpiryTracker
		k.RecordConnect(time.Second, timeout)
		k.RecordReply(time.Second + late)
		if got := k.HasFullMargin(time.Second + late); got != want {
			t.Errorf("with a timeout of %v, steady: %v", timeout, got)
		}
	}
}
