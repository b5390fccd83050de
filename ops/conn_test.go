package ops

import (
	"context"
	"errors"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
)

// When connecting times out, the error must give a reason for each server, such as "connection refused", instead of
// "context deadline exceeded".
func TestConnectErrorListsWhyEachServerFailed(t *testing.T) {
	t.Parallel()
	closed := errors.New("it closed the connection")
	c := &Conn{cfg: Config{Servers: []string{"a:1", "b:2", "c:3"}}, serverErrs: map[string]error{"a:1": syscall.ECONNREFUSED, "b:2": closed, "c:3": syscall.ECONNREFUSED}}

	err := c.connectError(context.DeadlineExceeded)
	want := "connect a:1,b:2,c:3: no server can be reached: a:1, c:3: connection refused; b:2: it closed the connection"
	assert.ErrorIs(t, err, ErrNoServer, "connectError after every server failed")
	assert.EqualError(t, err, want, "connectError after every server failed")

	assert.ErrorIs(t, c.connectError(context.Canceled), context.Canceled, "connectError after cancellation")
	clear(c.serverErrs)
	assert.ErrorIs(t, c.connectError(context.DeadlineExceeded), context.DeadlineExceeded, "connectError after a timeout without server errors")
}

// A retry may still be in progress when Dial builds its error message. The message must keep the certificate error
// from the earlier attempt.
func TestConnectErrorReportsBadCertificateEvenIfARetryIsStillPending(t *testing.T) {
	for _, unfinished := range []error{errUnresponsive, errNoAnswer} {
		c := &Conn{cfg: Config{Servers: []string{"a:1"}}, serverErrs: make(map[string]error)}
		c.recordServerErr("a:1", ErrCertificate)
		c.recordServerErr("a:1", unfinished)
		assert.ErrorIs(t, c.connectError(ErrNoServer), ErrCertificate, "connectError while a retry is pending")
	}
}

// On Windows or a busy machine, "connection refused" can arrive after the client has already recorded that the
// server did not answer.
func TestConnectErrorReportsConnectionRefusedEvenIfTheRefusalArrivesLate(t *testing.T) {
	c := &Conn{cfg: Config{Servers: []string{"a:1"}}, serverErrs: make(map[string]error)}
	f := &serverSearch{transport: &zkTransport{c: c}, ctx: t.Context(), failures: map[string]addressFailures{}}
	a := &connectAttempt{server: "a:1", addr: "127.0.0.1:1", connected: make(chan struct{})}

	f.awaitWinner(a, 0)
	assert.ErrorIs(t, c.connectError(ErrNoServer), errNoAnswer, "connectError before the refusal")

	a.err = syscall.ECONNREFUSED
	f.recordFailure(a)
	assert.ErrorIs(t, c.connectError(ErrNoServer), syscall.ECONNREFUSED, "connectError after the refusal")
}
