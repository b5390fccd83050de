package doctor

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/zooctl/zooctl/ops"
)

const (
	// slowWriteDelay is how much longer than a read a write must take to count as slow. The read cancels out the
	// distance to the server, and the delay leaves room for the round trips between distant servers.
	slowWriteDelay = time.Second
	// writeSamples is the number of consecutive writes that must be slow, so that one pause is not reported.
	writeSamples = 3
)

// writeTiming is the result of timing writes through one server.
type writeTiming struct {
	server     string
	slow       []time.Duration // durations of the slow writes; nil if any write was fast
	read       time.Duration   // duration of the slowest read
	unanswered bool            // a write was already slow when it failed or the time ran out
}

// timeWrites times transactions that only check that the examined znode exists. It stops at the first one that
// is fast. The servers' own averages cannot replace it, because they cover the whole uptime.
//
// It opens its own session, which may write even if the caller's is read-only. Failures only skip the check.
func (exam *examination) timeWrites(ctx context.Context, server string) {
	cfg := exam.servers.ensemble
	if len(cfg.Servers) == 0 || server == "" {
		return
	}
	cfg.Servers = []string{server}
	cfg.ReadOnly = false
	cfg.StartTimeout, cfg.Starting = 0, nil

	// The scan may have a timeout of its own, which must not let this check prolong the whole run.
	if !exam.servers.deadline.IsZero() {
		var cancel context.CancelFunc
		ctx, cancel = context.WithDeadline(ctx, exam.servers.deadline)
		defer cancel()
	}

	// Finish before the caller's deadline, which would turn the whole report into a timeout.
	if deadline, ok := ctx.Deadline(); ok {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, time.Until(deadline)*3/4)
		defer cancel()
	}

	conn, err := ops.Dial(ctx, cfg)
	if err != nil {
		return
	}
	defer closeWithin(ctx, conn)

	exam.writes = sampleWrites(ctx, conn, cmp.Or(exam.Root, "/"), connectTimeout(&cfg))
	exam.writes.server = server
}

// sampleWrites times up to writeSamples pairs of a read and a write. limit applies to each pair.
func sampleWrites(ctx context.Context, conn *ops.Conn, path string, limit time.Duration) writeTiming {
	var timing writeTiming
	for range writeSamples {
		read, write, err := timeReadAndWrite(ctx, conn, path, limit)
		isSlow := write-read >= slowWriteDelay
		switch {
		case isRefusal(err):
			return writeTiming{}
		case err != nil:
			timing.unanswered = isSlow
			return timing
		case !isSlow:
			return writeTiming{}
		}

		timing.slow = append(timing.slow, write)
		timing.read = max(timing.read, read)
	}
	return timing
}

// isRefusal reports whether err means that this client may not send the write.
func isRefusal(err error) bool {
	return errors.Is(err, ops.ErrNoAuth) || errors.Is(err, ops.ErrReadOnly) || errors.Is(err, ops.ErrFenced)
}

func timeReadAndWrite(ctx context.Context, conn *ops.Conn, path string, limit time.Duration) (read, write time.Duration, err error) {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()

	began := time.Now()
	if _, _, err := conn.Exists(ctx, path); err != nil {
		return 0, 0, err
	}
	read = time.Since(began)

	began = time.Now()
	err = conn.Confirm(ctx, path)
	return read, time.Since(began), err
}

// closeWithin closes conn, but waits for the server's reply only until ctx is done. Closing a session is a
// write, so it is as slow as the others.
func closeWithin(ctx context.Context, conn *ops.Conn) {
	closed := make(chan struct{})
	go func() { // Close has its own time limit
		defer close(closed)
		_ = conn.Close() // the session expires anyway
	}()

	select {
	case <-closed:
	case <-ctx.Done():
	}
}

// slowWrites reports the ensemble if all samples were slow. The subject is not the server, because every write
// waits for a quorum.
func (w *writeTiming) slowWrites() []evidence {
	if len(w.slow) < writeSamples {
		return nil
	}
	return []evidence{{"", fmt.Sprintf("%d writes through %s took at least %s each, and a read at most %s",
		len(w.slow), w.server, formatMillis(slices.Min(w.slow).Milliseconds()), formatMillis(w.read.Milliseconds()+1))}}
}

// unfinished reports a measurement that saw only slow writes, but too few for a finding.
func (w *writeTiming) unfinished() []Unchecked {
	sawSlowWrite := len(w.slow) > 0 || w.unanswered
	if !sawSlowWrite || len(w.slow) == writeSamples {
		return nil
	}
	return []Unchecked{{
		Rules:   []string{"slow-writes"},
		Servers: []string{w.server},
		Words:   []string{},
		Why:     "a write was slow, and the measurement did not finish; a longer --connect-timeout or --timeout allows more time",
	}}
}
