package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"syscall"
	"time"

	"github.com/zooctl/zooctl/localcluster"
)

// leaderKillsPerRound is how often the leader is killed in a round.
const leaderKillsPerRound = 3

// measureFailovers kills the leader several times, restarting the killed server in between. It returns the length of
// each write outage in seconds.
func (e *ensemble) measureFailovers(ctx context.Context) ([]float64, error) {
	var all []float64
	for i := range leaderKillsPerRound {
		if i > 0 {
			if err := e.restartStopped(ctx); err != nil {
				return nil, err
			}
		}

		took, err := e.measureFailover(ctx)
		if err != nil {
			return nil, err
		}
		all = append(all, took.Seconds())
	}
	return all, nil
}

// restartStopped restarts the servers that are down, and records the leader.
func (e *ensemble) restartStopped(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, ensembleTimeout)
	defer cancel()
	st, err := e.Cluster.Start(ctx, []string{"all"})
	if err != nil {
		return fmt.Errorf("start the killed server again: %w", err)
	}
	e.Status = st
	return nil
}

// measureFailover kills the leader while one client writes to each follower. It returns the time from the
// kill signal to the first acknowledgement of a write that was sent after the leader exited. The clients
// reconnect as fast as they can.
func (e *ensemble) measureFailover(ctx context.Context) (time.Duration, error) {
	leader, _, err := e.leaderAndFollower()
	if err != nil {
		return 0, err
	}

	ctx, cancel := context.WithTimeout(ctx, ensembleTimeout)
	defer cancel()

	marks := make(chan ackedWrite)
	done := make(chan struct{})
	writers := 0
	for _, n := range e.Nodes {
		if n.PID == 0 || n.ID == leader.ID {
			continue
		}
		writers++
		w := &failoverWriter{addr: n.Address, path: fmt.Sprintf("/bench-failover-%d", n.ID), acks: marks}
		go func() { // exits when ctx is cancelled; the deferred function waits for it
			w.run(ctx)
			done <- struct{}{}
		}()
	}

	defer func() {
		cancel()
		for range writers {
			<-done
		}
	}()

	return killAndWait(ctx, leader, marks, writers)
}

// killAndWait kills the leader once every writer has completed a write. It returns the time until a write
// sent after the leader's exit is acknowledged.
func killAndWait(ctx context.Context, leader localcluster.NodeStatus, marks <-chan ackedWrite, writers int) (time.Duration, error) {
	seen := make(map[string]bool)
	for len(seen) < writers {
		select {
		case m := <-marks:
			seen[m.addr] = true
		case <-ctx.Done():
			return 0, fmt.Errorf("no write before the leader was killed: %w", context.Cause(ctx))
		}
	}

	p, err := os.FindProcess(leader.PID)
	if err != nil {
		return 0, err
	}
	killed := time.Now()
	if err := p.Kill(); err != nil {
		return 0, fmt.Errorf("kill server %d: %w", leader.ID, err)
	}

	var gone time.Time
	for {
		if gone.IsZero() && !processExists(p) {
			gone = time.Now()
		}
		select {
		case m := <-marks:
			if !gone.IsZero() && m.sent.After(gone) {
				return m.acked.Sub(killed), nil
			}
		case <-time.After(time.Millisecond): // poll for the leader's exit
		case <-ctx.Done():
			return 0, fmt.Errorf("no write after the leader was killed: %w", context.Cause(ctx))
		}
	}
}

// processExists reports whether p has not been reaped yet.
func processExists(p *os.Process) bool {
	err := p.Signal(syscall.Signal(0))
	return err == nil || (!errors.Is(err, os.ErrProcessDone) && !errors.Is(err, syscall.ESRCH))
}
