package session_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/zooctl/zooctl/internal/zk/session"
)

// script is a loop whose calls of Dial have given results, and the log of what it does.
type script struct {
	session.Loop[*conn]
	dials int
	log   []string
}

type conn struct {
	s   *script
	id  int
	err error
}

func (c *conn) Err() error { return c.err }

func (c *conn) Close() error {
	c.s.log = append(c.s.log, fmt.Sprint("close ", c.id))
	return nil
}

func (c *conn) EndPrevious(_ context.Context, previous *conn) error {
	c.s.log = append(c.s.log, fmt.Sprint("end ", previous.id))
	return nil
}

// newScript returns a loop whose Dial repeats the last of the results.
func newScript(results ...error) *script {
	s := &script{}
	s.Dial = func(context.Context, func(error)) (*conn, error) {
		s.dials++
		if err := results[min(s.dials, len(results))-1]; err != nil {
			return nil, err
		}
		return &conn{s: s, id: s.dials}, nil
	}
	s.OnChange = func(c session.Change) { s.log = append(s.log, c.String()) }
	return s
}

func (s *script) expect(t *testing.T, want ...string) {
	t.Helper()
	if !slices.Equal(s.log, want) {
		t.Errorf("got  %q\nwant %q", s.log, want)
	}
}

func expireFirst(c *conn) error {
	if c.id == 1 {
		return session.ErrExpired
	}
	return nil
}

func noServer(reason string) error {
	return fmt.Errorf("%w: %w", session.ErrNoServer, errors.New(reason))
}

const lost = "the session was lost; continuing with a new one"

func TestWorkContinuesAfterAnOutageAndEachReasonIsSaidOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newScript(nil, noServer("refused"), noServer("refused"), noServer("bad certificate"), nil)
		if err := s.Run(t.Context(), expireFirst); err != nil {
			t.Fatal(err)
		}
		s.Close()
		s.expect(t, "connected", "close 1", lost, "no server can be reached; waiting for one (refused)",
			"no server can be reached; waiting for one (bad certificate)", "end 1", "a server is reachable again after 100ms", "close 5")
	})
}

func TestErrorsThatWaitingDoesNotMendAreReturned(t *testing.T) {
	denied := errors.New("denied")
	for name, c := range map[string]struct {
		dials []error
		work  func(*conn) error
		want  error
	}{
		"no server at the start": {[]error{session.ErrNoServer}, expireFirst, session.ErrNoServer},
		"a later login":          {[]error{nil, denied}, expireFirst, denied},
		"the work":               {[]error{nil}, func(*conn) error { return denied }, denied},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := newScript(c.dials...)
			if err := s.Run(t.Context(), c.work); !errors.Is(err, c.want) || s.dials != len(c.dials) {
				t.Errorf("%s: %v after %d calls of Dial", name, err, s.dials)
			}
		})
	}
}

func TestLoopPausesAndEndsWithTheCauseOfItsContext(t *testing.T) {
	for name, later := range map[string]error{"no server": session.ErrNoServer, "sessions that end at once": nil} {
		synctest.Test(t, func(t *testing.T) {
			timeout := errors.New("timeout")
			ctx, cancel := context.WithTimeoutCause(t.Context(), time.Minute, timeout)
			defer cancel()
			s := newScript(nil, later)
			if err := s.Run(ctx, func(*conn) error { return session.ErrExpired }); !errors.Is(err, timeout) || s.dials > 200 {
				t.Errorf("%s: %v after %d calls of Dial", name, err, s.dials)
			}
		})
	}
}

func TestBorrowedSessionIsEndedOnlyIfItIsLost(t *testing.T) {
	for err, want := range map[error][]string{nil: {"connected"}, session.ErrExpired: {"end 7", "connected"}} {
		s := newScript(nil)
		s.Borrow(&conn{s: s, id: 7, err: err})
		s.Close()
		if _, err := s.Conn(t.Context()); err != nil {
			t.Fatal(err)
		}
		s.expect(t, want...)
	}
}
