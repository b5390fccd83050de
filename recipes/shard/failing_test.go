package shard

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/zk/recipelayout"
)

func TestKeyFailsUntilAJobPassesItsCheck(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k := &keyState{key: "a", runningSince: time.Now()}
		time.Sleep(time.Hour)
		assert.False(t, k.isFailing(), "isFailing() before the warning")

		k.recordStartup(errors.New("no pass"))
		assert.True(t, k.isFailing(), "isFailing() after the warning")

		k.record("exit code 1")
		k.runningSince = time.Now()
		time.Sleep(time.Hour)
		assert.True(t, k.isFailing(), "isFailing() after a restart")

		k.recordStartup(errors.New("no pass"))
		want := recipelayout.FailingKey{Key: "a", Reason: "no pass", Millis: (2 * time.Hour).Milliseconds()}
		assert.Equal(t, want, k.describe(), "the published entry")

		k.recordStartup(nil)
		assert.False(t, k.isFailing(), "isFailing() after a pass")
	})
}

// Peers do not step aside for a member that cannot start its commands, so that mark must not outlast the fault.
func TestSlowStartContinuesAnEarlierFailure(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k := &keyState{key: "a", cannotStart: true}
		for range 2 {
			k.record("not found")
			time.Sleep(time.Second)
		}

		k.runningSince = time.Now()
		time.Sleep(time.Second)
		k.recordStartup(errors.New("no pass"))
		time.Sleep(7 * time.Second)

		want := recipelayout.FailingKey{Key: "a", Reason: "no pass", Millis: 10_000}
		assert.Equal(t, want, k.describe(), "the published entry")
	})
}
