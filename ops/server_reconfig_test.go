package ops_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/server"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/ops"
)

func TestReconfigRequiresCurrentConfigVersion(t *testing.T) {
	t.Parallel()
	testkind.Embedded(t, "the Apache test servers do not allow reconfiguration")

	servers := testzk.Embedded(t, 3, func(c *server.Config) { c.Reconfig, c.SkipACL = true, true })
	c, err := ops.Dial(t.Context(), ops.Config{Servers: strings.Split(servers, ",")[:1], ConnectTimeout: testwait.Timeout, SessionTimeout: testwait.SessionTimeout})
	require.NoError(t, err)
	defer c.Close()

	text, err := c.Reconfig(t.Context(), "", "3", 0)
	require.NoError(t, err, "Reconfig")
	require.Contains(t, text, "server.2=", "configuration after removing server 3")
	require.NotContains(t, text, "server.3=", "configuration after removing server 3")

	_, err = c.Reconfig(t.Context(), "", "2", 0)
	assert.ErrorIs(t, err, ops.ErrBadVersion, "Reconfig with an outdated version")
}
