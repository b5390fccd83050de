package consensus

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestRepeatedProcessPausesDoNotTriggerElectionTimeout(t *testing.T) {
	const tick = 20 * time.Millisecond
	c := tickClock{last: time.Now(), sleepTicks: heartbeatTicks}
	ticks, stalled := c.ticksElapsed(c.last.Add(heartbeatTicks*tick), tick)
	assert.Equal(t, heartbeatTicks, ticks, "ticksElapsed after a punctual wakeup: ticks")
	assert.False(t, stalled, "ticksElapsed after a punctual wakeup: stalled")

	sum := 0
	for range 5 {
		ticks, stalled := c.ticksElapsed(c.last.Add(400*time.Millisecond), tick)
		assert.NotZero(t, ticks, "ticksElapsed after a late wakeup: ticks")
		assert.True(t, stalled, "ticksElapsed after a late wakeup: stalled")
		sum += ticks
	}
	assert.Less(t, sum, electionTicks, "ticks counted for five stalls")
}
