package session_test

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/zk/session"
)

// scriptedLoop is a reconnection loop whose connection attempts return predefined results. It logs each state change
// and each closed connection.
type scriptedLoop struct {
	session.Loop[*fakeConn]
	dials int
	log   []string
}

type fakeConn struct {
	s   *scriptedLoop
	id  int
	err error
}

func (c *fakeConn) Err() error { return c.err }

func (c *fakeConn) Close() error {
	c.s.log = append(c.s.log, fmt.Sprint("close ", c.id))
	return nil
}

func (c *fakeConn) EndPrevious(_ context.Context, previous *fakeConn) error {
	c.s.log = append(c.s.log, fmt.Sprint("end ", previous.id))
	return nil
}

// newScriptedLoop returns a reconnection loop whose connection attempts return the given errors in order and then
// repeat the last error.
func newScriptedLoop(results ...error) *scriptedLoop {
	s := &scriptedLoop{}
	s.Dial = func(context.Context, func(error)) (*fakeConn, error) {
		s.dials++
		if err := results[min(s.dials, len(results))-1]; err != nil {
			return nil, err
		}
		return &fakeConn{s: s, id: s.dials}, nil
	}
	s.OnChange = func(c session.Change) { s.log = append(s.log, c.String()) }
	return s
}

func (s *scriptedLoop) assertLog(t *testing.T, want ...string) {
	t.Helper()
	assert.Equal(t, want, s.log, "log of the session loop")
}

func expireFirst(c *fakeConn) error {
	if c.id == 1 {
		return session.ErrExpired
	}
	return nil
}

func noServer(reason string) error {
	return fmt.Errorf("%w: %w", session.ErrNoServer, errors.New(reason))
}

const lost = "the session was lost; continuing with a new one"

func TestRepeatedConnectionErrorIsReportedOnlyOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newScriptedLoop(nil, noServer("refused"), noServer("refused"), noServer("bad certificate"), nil)
		require.NoError(t, s.Run(t.Context(), expireFirst))
		s.Close()
		s.assertLog(t, "connected", "close 1", lost, "no server can be reached; waiting for one (refused)",
			"no server can be reached; waiting for one (bad certificate)", "end 1", "a server is reachable again after 100ms", "close 5")
	})
}

func TestNonRetryableErrorIsReturnedWithoutReconnecting(t *testing.T) {
	denied := errors.New("denied")
	for name, c := range map[string]struct {
		dials []error
		work  func(*fakeConn) error
		want  error
	}{
		"no server at the start":         {[]error{session.ErrNoServer}, expireFirst, session.ErrNoServer},
		"login fails after reconnecting": {[]error{nil, denied}, expireFirst, denied},
		"work function fails":            {[]error{nil}, func(*fakeConn) error { return denied }, denied},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := newScriptedLoop(c.dials...)
			require.ErrorIs(t, s.Run(t.Context(), c.work), c.want, "Run (%s)", name)
			assert.Equal(t, len(c.dials), s.dials, "Run (%s): dials", name)
		})
	}
}

func TestReconnectionIsRetriedWithBackoffUntilContextExpires(t *testing.T) {
	for name, later := range map[string]error{"no server": session.ErrNoServer, "sessions that expire at once": nil} {
		synctest.Test(t, func(t *testing.T) {
			timeout := errors.New("timeout")
			ctx, cancel := context.WithTimeoutCause(t.Context(), time.Minute, timeout)
			defer cancel()
			s := newScriptedLoop(nil, later)
			err := s.Run(ctx, func(*fakeConn) error { return session.ErrExpired })
			require.ErrorIs(t, err, timeout, "Run (%s)", name)
			assert.LessOrEqual(t, s.dials, 200, "Run (%s): dials", name)
		})
	}
}

func TestReconnectingDoesNotCloseLiveSessionOwnedByCaller(t *testing.T) {
	for err, want := range map[error][]string{nil: {"connected"}, session.ErrExpired: {"end 7", "connected"}} {
		s := newScriptedLoop(nil)
		s.Borrow(&fakeConn{s: s, id: 7, err: err})
		s.Close()
		must.Get(s.Conn(t.Context()))(t)
		s.assertLog(t, want...)
	}
}
