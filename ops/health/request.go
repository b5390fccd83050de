package health

import (
	"context"
	"errors"
	"time"

	"github.com/zooctl/zooctl/internal/await"
)

// ErrSilent is the Err of a server that has not answered in time.
var ErrSilent = errors.New("it does not answer")

// unresponsiveError marks a failure as a timeout. It wraps the error with which a slow server eventually failed,
// or ErrSilent.
type unresponsiveError struct{ error }

// Is makes every unresponsiveError match ErrSilent.
func (unresponsiveError) Is(target error) bool { return target == ErrSilent }

// Unwrap returns the underlying error.
func (e unresponsiveError) Unwrap() error { return e.error }

// pendingRequest is a server query that runs in the background. It may outlive the sample that started it.
type pendingRequest struct {
	cancel  context.CancelFunc
	replies *replyCollector
	done    chan struct{} // closed when all queries have returned
}

type queryResult struct {
	Server

	took time.Duration // duration of the session test
}

// startQuery starts sampling the server in the background, unless an earlier query is still pending.
func (t *target) startQuery(ctx context.Context, detail Detail, r *round) {
	if t.pending != nil {
		return
	}

	ctx, cancel := context.WithTimeout(ctx, t.cfg.Ensemble.ConnectTimeout)
	q := &pendingRequest{cancel, &replyCollector{Server: t.emptyServer()}, make(chan struct{})}
	t.pending = q
	go func() { // awaitAnswer or cancelPending waits for it
		defer close(q.done)
		t.sample(ctx, q.replies, detail, r)
	}()
}

// awaitAnswer waits for the pending request's result until expired is closed. If the server has already timed
// out, it only polls, so that a hung server does not delay every sample.
func (t *target) awaitAnswer(expired <-chan struct{}, timeout time.Duration) Server {
	if t.timeoutErr == nil {
		select {
		case <-t.pending.done:
		case <-expired:
		}
	}

	done := await.IsClosed(t.pending.done)
	answer, tested := t.pending.replies.result()
	t.testTook = timeout
	if tested {
		t.testTook = answer.took
	}

	switch {
	case done:
		return t.acceptAnswer(answer, timeout)
	case tested:
		// Only statistics are late, so the state of the server is known.
		if answer.Err == nil {
			t.timeoutErr = nil
		}
		return answer.Server
	case t.timeoutErr == nil:
		t.timeoutErr = unresponsiveError{ErrSilent}
	}

	s := t.emptyServer()
	s.Err = t.timeoutErr
	return s
}

// acceptAnswer completes the pending request. If the request failed after more than timeout, the server is
// marked as unresponsive.
func (t *target) acceptAnswer(a queryResult, timeout time.Duration) Server {
	t.pending.cancel()
	t.pending, t.timeoutErr = nil, nil
	if a.Err != nil && a.took > timeout {
		t.timeoutErr = unresponsiveError{a.Err}
		a.Err = t.timeoutErr
	}
	return a.Server
}

// cancelPending cancels the pending request, if any, and waits for it to finish.
func (t *target) cancelPending() {
	if t.pending != nil {
		t.pending.cancel()
		<-t.pending.done
	}
	t.pending, t.timeoutErr = nil, nil
}
