package recipes

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/internal/reread"
	"github.com/zooctl/zooctl/recipes/runner"
)

// recordTimeout bounds the writing of informational records that the command does not depend on.
const recordTimeout = 5 * time.Second

// process returns the host and PID for a record, or "" if they are the client's name already.
func (h *Held) process() string {
	if process := Who(); process != h.clientName {
		return process
	}
	return ""
}

// endRecord builds the record of how a command finished. began is its start time on the server clock.
func (h *Held) endRecord(began time.Time, o runner.Outcome, err error, interrupted bool) recipelayout.End {
	end := recipelayout.End{Who: h.clientName, Process: h.process(), At: h.serverNow(), Took: h.serverNow().Sub(began), Code: o.Code}
	switch {
	case o.Lost:
		end.Status = recipelayout.RunLost
	case errors.Is(err, ErrHeldLong):
		end.Status = recipelayout.RunTimedOut
	case interrupted:
		end.Status = recipelayout.RunInterrupted
	case err != nil:
		end.Status = recipelayout.RunAborted
	case o.Code != 0:
		end.Status = recipelayout.RunFailed
	default:
		end.Status = recipelayout.RunSucceeded
	}
	return end
}

// recordInHistory implements Terms.History. It is first called with a nil end before the command starts, so
// that the run is recorded even if the machine crashes.
func (h *Held) recordInHistory(ctx context.Context, began time.Time, end *recipelayout.End) {
	if h.terms.History <= 0 {
		return
	}
	for i, path := range h.paths {
		run := recipelayout.PastRun{Began: began, Who: h.clientName, Process: h.process(), Node: h.primaryNodes[i], Fence: h.fence, End: end}
		path += recipelayout.HistorySuffix
		h.recordOrWarn(ctx, "record the run in "+path, func(ctx context.Context) error { return h.addToHistory(ctx, path, run) })
	}
}

func (h *Held) recordOrWarn(ctx context.Context, what string, write func(context.Context) error) {
	limit := recordTimeout
	if h.Err() != nil {
		limit = lostReleaseTimeout
	}
	if err := h.withCleanupTimeout(ctx, limit, what, write); err != nil && h.onMessage != nil {
		h.onMessage(fmt.Sprintf("cannot %s: %v", what, err))
	}
}

// addToHistory adds a run, or replaces its entry. Holders of a shared lock may write at the same time.
func (h *Held) addToHistory(ctx context.Context, path string, run recipelayout.PastRun) error {
	isConflict := func(err error) bool { return errors.Is(err, ops.ErrBadVersion) || errors.Is(err, ops.ErrNodeExists) }
	return ops.Retry(ctx, func(err error) bool { return isConflict(err) || reread.ShouldRetry(ctx, err) }, func() error {
		data, stat, err := h.c.Get(ctx, path)
		if err != nil && !errors.Is(err, ops.ErrNoNode) {
			return err
		}
		node := recordNode{path: path, exists: err == nil, version: stat.Version}
		history, err := recipelayout.ParseHistory(data)
		if err != nil {
			return err
		}
		if data, err = json.Marshal(history.With(run, h.terms.History)); err == nil {
			_, err = h.siblingConn(path).Multi(ctx, []ops.Op{node.writeOp(data)})
		}
		return err
	})
}

// recordFailure adds an unsuccessful result to the attempt record (PATH.tried), for zooctl status.
func (h *Held) recordFailure(ctx context.Context, run *onceRun, end recipelayout.End) {
	if run == nil || !run.recordsAttempts || end.Status == recipelayout.RunSucceeded || h.Err() != nil {
		return
	}
	tried := run.next
	tried.Failure = &end
	data, err := json.Marshal(tried)
	if err == nil {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), recordTimeout)
		defer cancel()
		_ = h.putIfHeld(ctx, h.recordPath(recipelayout.TriedSuffix), data) // on failure, status shows the attempt as unfinished
	}
}
