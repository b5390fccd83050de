//go:build unix

package kerberos

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
)

func TestTicketRequestFinishesAfterItsCallerGivesUp(t *testing.T) {
	r, s := startRealm(t)
	c, resume := New(s), r.Pause()
	expired, cancel := context.WithDeadline(t.Context(), time.Now())
	defer cancel()

	testwait.Until(t, "the error names the silent KDC", func() bool {
		_, err := c.Prepare(expired, localServer)
		return strings.Contains(err.Error(), r.Addr+": timed out")
	})

	resume()
	testwait.Until(t, "the ticket arrives", func() bool {
		_, err := c.Prepare(expired, localServer)
		return err == nil
	})
}

func TestNewSessionReusesTicketUntilItIsRefused(t *testing.T) {
	r, s := startRealm(t)
	var shared SharedCredentials
	require.Equal(t, aliceLogin, prepareLogin(t, shared.NewClient(t.Context(), s, nil), localServer), "first login")

	r.Stop()
	login := must.Get(shared.NewClient(t.Context(), s, nil).Prepare(t.Context(), localServer))(t)
	var refusal *Error
	require.ErrorAs(t, login.Run(func([]byte) ([]byte, error) { return nil, ErrRefused }), &refusal)
	assert.True(t, refusal.Retry, "whether the session tries again after the old ticket was refused")
}

func TestNewSessionFollowsKinitOfAnotherUser(t *testing.T) {
	r, s := startRealm(t)
	s.Keytab, s.Cache = "", r.Cache("carol")
	var shared SharedCredentials
	assert.Contains(t, prepareLogin(t, shared.NewClient(t.Context(), s, nil), localServer), "carol@ZOO.TEST for", "first login")
	r.Keytab("bob")
	r.Kinit(s.Cache, "bob")
	assert.Contains(t, prepareLogin(t, shared.NewClient(t.Context(), s, nil), localServer), "bob@ZOO.TEST for", "login after kinit")
}
