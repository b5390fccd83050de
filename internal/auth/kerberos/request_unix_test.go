//go:build unix

package kerberos

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/delayproxy"
	"github.com/zooctl/zooctl/internal/testutil/kdctest"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
)

// withStaleReplica returns settings whose first KDC rejects alice's key, and whose primary KDC is at addr.
func withStaleReplica(t *testing.T, s Settings, addr string) Settings {
	t.Helper()
	replica := kdctest.Start(t)
	replica.Keytab("alice")
	config := strings.Replace(read(t, replica.Config), "kdc = "+replica.Addr, fmt.Sprintf("kdc = %s\nprimary_kdc = %s", replica.Addr, addr), 1)
	s.Config = write(t, t.TempDir()+"/krb5.conf", config)
	return s
}

func TestLoginWaitsForSlowPrimaryKDC(t *testing.T) {
	testkind.Slow(t)
	r, s := startRealm(t)
	slow, stop, err := delayproxy.Start(r.Addr, time.Second)
	require.NoError(t, err)
	defer stop()
	p, err := loadProfile(withStaleReplica(t, s, "tcp/"+slow).Config)
	require.NoError(t, err)
	assert.Equal(t, "alice@ZOO.TEST", loginOutcome(t, newKDCClient(p), s.Keytab), "login result")
}

func TestCallerGetsReplicaErrorWhilePrimaryKDCIsSilent(t *testing.T) {
	r, s := startRealm(t)
	defer r.Pause()()
	c := New(withStaleReplica(t, s, r.Addr))
	expired, cancel := context.WithDeadline(t.Context(), time.Now())
	defer cancel()
	testwait.Until(t, "the error blames the keytab", func() bool {
		_, err := c.Prepare(expired, localServer)
		return strings.Contains(err.Error(), "out of date")
	})
}

func TestExchangeTimesOutUnlessCallerAllowsMoreTime(t *testing.T) {
	testkind.Slow(t)
	r, s := startRealm(t)
	s.Keytab, s.Cache = "", r.Cache("carol")
	resume := r.Pause()

	var patient sync.WaitGroup
	patient.Go(func() {
		ctx, cancel := context.WithTimeout(t.Context(), exchangeTimeout+testwait.Timeout)
		defer cancel()
		_, err := New(s).Prepare(ctx, localServer)
		assert.NoError(t, err, "Prepare with a deadline after exchangeTimeout")
	})

	_, err := New(s).Prepare(t.Context(), localServer)
	assert.ErrorContains(t, err, r.Addr+": timed out", "Prepare without a deadline")

	time.AfterFunc(time.Second, resume) // the other request may have started a little later
	patient.Wait()
}
