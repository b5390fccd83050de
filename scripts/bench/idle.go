package main

import (
	"context"
	"fmt"
)

// measureIdle measures the CPU time of servers that each have one idle session.
func measureIdle(ctx context.Context, o *options, e *ensemble, f *sampleSet) error {
	c := newSessionPool(e.Servers, "")
	defer c.close()
	if err := c.grow(ctx, ensembleSize); err != nil {
		return err
	}
	if err := pause(ctx, idleTime); err != nil { // let the servers finish starting
		return err
	}

	before, err := e.cpuTime()
	if err != nil {
		return err
	}
	if err := pause(ctx, o.idleDuration); err != nil {
		return err
	}
	after, err := e.cpuTime()
	if err != nil {
		return err
	}

	f.add(fmt.Sprintf("processor time of idle servers, with an idle session each, over %v", o.idleDuration), cpuShare, (after-before).Seconds()/o.idleDuration.Seconds())
	return nil
}
