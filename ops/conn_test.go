package ops

import (
	"context"
	"errors"
	"syscall"
	"testing"
)

// TestConnectError checks that the error lists each server's cause instead of the timeout.
func TestConnectError(t *testing.T) {
	t.Parallel()
	closed := errors.New("it closed the connection")
	c := &Conn{cfg: Config{Servers: []string{"a:1", "b:2", "c:3"}}, serverErrs: map[string]error{"a:1": syscall.ECONNREFUSED, "b:2": closed, "c:3": syscall.ECONNREFUSED}}
	err := c.connectError(context.DeadlineExceeded)
	if want := "connect a:1,b:2,c:3: no server can be reached: a:1, c:3: connection refused; b:2: it closed the connection"; !errors.Is(err, ErrNoServer) || err.Error() != want {
		t.Errorf("%v, want %s", err, want)
	}
	if err := c.connectError(context.Canceled); !errors.Is(err, context.Canceled) {
		t.Error(err)
	}
	clear(c.serverErrs)
	if err := c.connectError(context.DeadlineExceeded); !errors.Is(err, context.DeadlineExceeded) {
		t.Error(err)
	}
}

// The search continues while Dial reads the reasons.
func TestUnfinishedAttemptDoesNotHideAFinalReason(t *testing.T) {
	for _, unfinished := range []error{errUnresponsive, errNoAnswer} {
		c := &Conn{cfg: Config{Servers: []string{"a:1"}}, serverErrs: make(map[string]error)}
		c.recordServerErr("a:1", ErrCertificate)
		c.recordServerErr("a:1", unfinished)
		if err := c.connectError(ErrNoServer); !errors.Is(err, ErrCertificate) {
			t.Error(err)
		}
	}
}

// A busy machine reports a refusal late, and Windows always does.
func TestLateRefusalReplacesTheSilenceBeforeIt(t *testing.T) {
	c := &Conn{cfg: Config{Servers: []string{"a:1"}}, serverErrs: make(map[string]error)}
	f := &serverSearch{transport: &zkTransport{c: c}, ctx: t.Context(), failures: map[string]addressFailures{}}
	a := &connectAttempt{server: "a:1", addr: "127.0.0.1:1", connected: make(chan struct{})}
	f.awaitWinner(a, 0)
	if err := c.connectError(ErrNoServer); !errors.Is(err, errNoAnswer) {
		t.Errorf("before the refusal: %v", err)
	}
	a.err = syscall.ECONNREFUSED
	f.recordFailure(a)
	if err := c.connectError(ErrNoServer); !errors.Is(err, syscall.ECONNREFUSED) {
		t.Errorf("after the refusal: %v", err)
	}
}
