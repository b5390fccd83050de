package target

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/testport"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/ops"
)

// A session loop dials again only after ops.ErrNoServer.
func TestMissingTicketIsAnOutageOnlyForAServiceThatHasConnected(t *testing.T) {
	dir := t.TempDir()
	login := &ops.Kerberos{Config: filepath.Join(dir, "krb5.conf"), Cache: "FILE:" + filepath.Join(dir, "missing")}
	settings := "[libdefaults]\ndefault_realm = ZOO.TEST\ndns_lookup_kdc = false\ndns_canonicalize_hostname = false\n"
	require.NoError(t, os.WriteFile(login.Config, []byte(settings), 0o600), "write krb5.conf")

	// The client needs its ticket before it sends the first request, so the server need not answer.
	server := testport.Listen(t)
	defer server.Close()
	config := ops.Config{Servers: []string{server.Addr().String()}, ConnectTimeout: testwait.Timeout, Kerberos: login}

	for name, c := range map[string]struct{ isService, hasConnected, wantOutage bool }{
		"running service":   {isService: true, hasConnected: true, wantOutage: true},
		"starting service":  {isService: true},
		"running batch job": {hasConnected: true},
	} {
		sessions := Sessions{
			Config:                 func(context.Context) (ops.Config, error) { return config, nil },
			WaitsForKerberosTicket: c.isService,
		}
		if c.hasConnected {
			sessions.latest.Store(new(ops.Conn))
		}

		_, err := sessions.Open(t.Context())
		require.ErrorIs(t, err, ops.ErrNoAuth, "%s: Open", name)
		assert.Equal(t, c.wantOutage, errors.Is(err, ops.ErrNoServer), "%s: whether %q is an outage", name, err)
	}
}
