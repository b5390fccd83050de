package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"sync"
	"time"

	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/barrier"
)

// barrierWaiters is the number of sessions that wait at the barrier. barrierOpenings is the number of times
// that it is opened.
const (
	barrierWaiters  = 1000
	barrierOpenings = 10
)

// measureBarrier measures the time from the opening of a barrier until the last waiter has passed.
func measureBarrier(ctx context.Context, _ *options, e *ensemble, f *sampleSet) error {
	all, err := e.openSessions(ctx, barrierWaiters+1)
	defer func() {
		for _, c := range all {
			_ = c.Close() // the ensemble is about to be removed anyway
		}
	}()
	if err != nil {
		return err
	}

	var times []float64
	for range barrierOpenings {
		took, err := e.timeBarrierOpen(ctx, all[0], all[1:])
		if err != nil {
			return err
		}
		times = append(times, took.Seconds())
	}

	f.add(fmt.Sprintf("barrier opened → the last of %d who wait has passed", barrierWaiters), seconds, median(times))
	return nil
}

// openSessions opens n sessions, spread over the servers. After an error it still returns the open ones.
func (e *ensemble) openSessions(ctx context.Context, n int) (all []*ops.Conn, err error) {
	for range n {
		c, err := ops.Dial(ctx, ops.Config{Servers: e.Servers, SessionTimeout: sessionTimeout, ConnectTimeout: ensembleTimeout})
		if err != nil {
			return all, err
		}
		all = append(all, c)
	}
	return all, nil
}

// timeBarrierOpen makes all sessions wait at a barrier, opens it, and returns the time until the last session
// has passed.
func (e *ensemble) timeBarrierOpen(ctx context.Context, opener *ops.Conn, all []*ops.Conn) (time.Duration, error) {
	const path = "/barrier"
	if err := barrier.Close(ctx, opener, path); err != nil {
		return 0, err
	}

	ctx, cancel := context.WithTimeout(ctx, ensembleTimeout)
	defer cancel()
	errs := make([]error, len(all))
	var wg sync.WaitGroup
	for i, c := range all {
		wg.Go(func() { errs[i] = barrier.Pass(ctx, c, path, false) }) // returns when the barrier opens
	}

	for watches := 0; watches < len(all); {
		if err := pause(ctx, 20*time.Millisecond); err != nil {
			return 0, err
		}
		var err error
		if watches, err = e.countWatches(ctx); err != nil {
			return 0, err
		}
	}

	began := time.Now()
	err := barrier.Open(ctx, opener, path)
	wg.Wait()
	return time.Since(began), errors.Join(err, firstError(errs))
}

// countWatches returns the total number of watches on all servers.
func (e *ensemble) countWatches(ctx context.Context) (sum int, err error) {
	for _, addr := range e.Servers {
		d := net.Dialer{Timeout: ensembleTimeout}
		nc, err := d.DialContext(ctx, "tcp", addr)
		if err != nil {
			return 0, err
		}

		_ = nc.SetDeadline(time.Now().Add(ensembleTimeout))
		_, err = io.WriteString(nc, "mntr")
		text, readErr := io.ReadAll(nc)
		_ = nc.Close()
		if err := errors.Join(err, readErr); err != nil {
			return 0, err
		}

		_, rest, _ := strings.Cut(string(text), "zk_watch_count\t")
		var n int
		if _, err := fmt.Sscan(rest, &n); err != nil {
			return 0, fmt.Errorf("read zk_watch_count from %s: %w", addr, err)
		}
		sum += n
	}
	return sum, nil
}
