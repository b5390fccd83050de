package consensus

import (
	"testing"
	"time"
)

func TestStallsOfABusyMachineDoNotAddUpToAnElection(t *testing.T) {
	const tick = 20 * time.Millisecond
	c := tickClock{last: time.Now(), sleepTicks: heartbeatTicks}
	if ticks, stalled := c.ticksElapsed(c.last.Add(heartbeatTicks*tick), tick); ticks != heartbeatTicks || stalled {
		t.Errorf("on time: %d ticks, stalled %v", ticks, stalled)
	}
	sum := 0
	for range 5 {
		ticks, stalled := c.ticksElapsed(c.last.Add(400*time.Millisecond), tick)
		if ticks == 0 || !stalled {
			t.Errorf("late: %d ticks, stalled %v", ticks, stalled)
		}
		sum += ticks
	}
	if sum >= electionTicks {
		t.Errorf("five stalls count as %d ticks", sum)
	}
}
