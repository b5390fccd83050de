package health

import (
	"context"
	"errors"
	"time"
)

// ErrSilent is the Err of a server that has not answered in time.
var ErrSilent = errors.New("it does not answer")

// silence is the error with which a slow server finally failed, or ErrSilent.
type silence struct{ error }

// Is makes every silence match ErrSilent.
func (silence) Is(target error) bool { return target == ErrSilent }

// Unwrap returns the reason.
func (s silence) Unwrap() error { return s.error }

// question is a pending request to a server.
type question struct {
	cancel context.CancelFunc
	answer chan answer // buffered, so that the sender never blocks
}

type answer struct {
	Server

	took time.Duration
}

// ask sends a request, unless one is pending.
func (t *target) ask(ctx context.Context, detail Detail, r *round) {
	if t.pending != nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, t.cfg.Ensemble.ConnectTimeout)
	q := &question{cancel, make(chan answer, 1)}
	t.pending = q
	go func() { // told or drop waits for it
		began := time.Now()
		s := t.sample(ctx, detail, r)
		q.answer <- answer{s, time.Since(began)}
	}()
}

// told returns the answer. It waits for it until over is closed, unless the last one took longer than patience.
func (t *target) told(over <-chan struct{}, patience time.Duration) Server {
	if t.silent == nil {
		select {
		case a := <-t.pending.answer:
			return t.take(a, patience)
		case <-over:
		}
	}
	select {
	case a := <-t.pending.answer:
		return t.take(a, patience)
	default:
	}
	if t.silent == nil {
		t.silent = silence{ErrSilent}
	}
	s := t.blank()
	s.Err = t.silent
	return s
}

func (t *target) take(a answer, patience time.Duration) Server {
	t.pending.cancel()
	t.pending, t.silent = nil, nil
	if a.Err != nil && a.took > patience {
		t.silent = silence{a.Err}
		a.Err = t.silent
	}
	return a.Server
}

// drop ends the question.
func (t *target) drop() {
	if t.pending != nil {
		t.pending.cancel()
		<-t.pending.answer
	}
	t.pending, t.silent = nil, nil
}
