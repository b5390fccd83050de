package ops_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest/faultproxy"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

func TestListingEphemeralZnodesOmitsThoseOutsideTheChroot(t *testing.T) {
	t.Parallel()
	server := testzk.Dial(t, clustertest.Start(t, 1)).Server()
	p := faultproxy.New(t, server, faultproxy.Rules{Request: func(r faultproxy.Request) faultproxy.Fate {
		if r.Op != wire.OpGetEphemerals {
			return faultproxy.Fate{}
		}
		return faultproxy.Fate{Body: &wire.GetChildrenResponse{Children: []string{"/app/a", "/apple"}}}
	}})

	for chroot, want := range map[string][]string{"/app": {"/a"}, "": {"/app/a", "/apple"}} {
		c, err := ops.Dial(t.Context(), ops.Config{Servers: []string{p.Addr}, SessionTimeout: testwait.SessionTimeout, Chroot: chroot, ConnectTimeout: testwait.Timeout})
		require.NoError(t, err)
		t.Cleanup(func() { _ = c.Close() })

		got, err := c.Ephemerals(t.Context())
		assert.NoError(t, err, "Ephemerals, chroot %q", chroot)
		assert.Equal(t, want, got, "Ephemerals, chroot %q", chroot)
	}
}
