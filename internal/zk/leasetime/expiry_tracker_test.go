package leasetime

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

// A reply that is six seconds late reduces the safety margin before session expiry with the default timeout, but not
// with a timeout of ten minutes.
func TestLongSessionTimeoutToleratesLatePingReply(t *testing.T) {
	t.Parallel()
	const late = 6 * time.Second
	for timeout, want := range map[time.Duration]bool{DefaultTimeout: false, 10 * time.Minute: true} {
		var k ExpiryTracker
		k.RecordConnect(time.Second, timeout)
		k.RecordReply(time.Second + late)
		assert.Equal(t, want, k.HasFullMargin(time.Second+late), "HasFullMargin with a timeout of %v", timeout)
	}
}
