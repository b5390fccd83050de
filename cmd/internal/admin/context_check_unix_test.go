//go:build linux || darwin

package admin_test

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/internal/server"
	"github.com/zooctl/zooctl/internal/testutil/ptytest"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest/faultproxy"
	"github.com/zooctl/zooctl/localcluster/clustertest"
)

// checkOnTerminal saves servers as a context, and starts "context check" for it on a terminal.
func checkOnTerminal(t *testing.T, servers string, contextFlags ...string) *ptytest.Terminal {
	t.Helper()
	home := t.TempDir()
	add := append([]string{"context", "add", "prod", "-z", servers}, contextFlags...)
	out, err := cmdtest.Command(home, add...).CombinedOutput()
	require.NoError(t, err, "context add: %s", out)

	return ptytest.Start(t, cmdtest.Command(home, "context", "check", "prod"))
}

func TestContextCheckShowsGrantedSessionTimeoutOnTerminal(t *testing.T) {
	t.Parallel()
	servers := testzk.Embedded(t, 1, func(c *server.Config) { c.MaxTimeout = 15 * time.Second })

	for requested, want := range map[string]string{"45s": " 15s (requested 45s)\r\n", "10s": " 10s\r\n"} {
		w := checkOnTerminal(t, servers, "--session-timeout", requested)
		w.Expect("SESSION TIMEOUT")
		w.Expect(want)
		assert.Zero(t, w.Ends(), "exit code with a session timeout of %s", requested)
	}
}

func TestContextCheckMentionsClosedRootOnTerminal(t *testing.T) {
	t.Parallel()
	const notice = "may not read the root znode"
	servers := testzk.Embedded(t, 1, func(*server.Config) {})

	w := checkOnTerminal(t, servers)
	w.Until("the table", func() bool { return strings.Contains(w.Seen(), "SERVER") })
	assert.NotContains(t, w.Seen(), notice, "output for an open root")
	assert.Zero(t, w.Ends(), "exit code for an open root")

	expectExit(t, 0, servers, "acl set / world:anyone:ca --yes")
	w = checkOnTerminal(t, servers)
	w.Expect(notice)
	assert.Zero(t, w.Ends(), "exit code for a closed root")
}

// A server that requires a login rejects every request with "not authorized", which an ACL can also cause.
func TestRejectedSessionIsNotMistakenForAnACL(t *testing.T) {
	t.Parallel()
	proxy := faultproxy.New(t, clustertest.Start(t, 1), faultproxy.Rules{Request: func(faultproxy.Request) faultproxy.Fate {
		return faultproxy.Fate{Code: wire.CodeSessionClosedRequireSASL}
	}})

	w := checkOnTerminal(t, proxy.Addr)
	w.Expect("not authorized")
	assert.Equal(t, 77, w.Ends(), "exit code of context check")

	assert.NotContains(t, expectExit(t, 77, proxy.Addr, "acl why / --as digest:bob"), "permission", "error from acl why")
}
