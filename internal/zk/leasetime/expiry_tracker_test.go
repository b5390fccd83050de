package leasetime

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

// With the default session timeout, a ping reply that takes six seconds brings the session too close to expiry. With a
// timeout of ten minutes, the same delay is harmless.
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
