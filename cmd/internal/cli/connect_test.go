package cli

import (
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/internal/zk/session"
	"github.com/zooctl/zooctl/ops"
)

func TestReleasingCommandIsSilentWithinConnectTimeout(t *testing.T) {
	var stderr strings.Builder
	a := New(nil, nil, &stderr, func(string) string { return "" }, nil)
	a.Line.cmd = &cobra.Command{Use: "clear", Annotations: spec.ReleasesWaiters(spec.Writes(spec.Znode))}
	a.Sessions.Resolved = &Target{}
	a.Sessions.Resolved.ConnectTimeout = time.Hour
	c, err := a.Sessions.DialConfig(t.Context(), 0)
	require.NoError(t, err)

	c.NoServer(&session.OutageError{Err: ops.ErrNoServer, Since: time.Now().Add(-time.Minute)})
	c.NoServer(nil)
	assert.Empty(t, stderr.String(), "messages about slow servers")
	c.NoServer(&session.OutageError{Err: ops.ErrNoServer, Since: time.Now().Add(-2 * time.Hour)})
	assert.Contains(t, stderr.String(), "no server can be reached", "messages after the connect timeout")
}
