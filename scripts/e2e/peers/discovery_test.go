package peers_test

import (
	"context"
	"os"
	"os/exec"
	"regexp"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/group"
)

// checkServiceDiscoveryWithCurator checks that Curator's ServiceDiscovery finds a member with the manual's value, and
// that it fails as the manual says for a plain address.
func checkServiceDiscoveryWithCurator(t *testing.T, e ensemble, classes string) {
	page := must.Get(os.ReadFile("../../../docs/reference/znode-layouts.md"))(t)
	value := regexp.MustCompile(`\{"name":"web".*\}`).Find(page)
	require.NotNil(t, value, "the manual's ServiceInstance")

	ctx, cancel := context.WithTimeout(context.Background(), 2*patience)
	t.Cleanup(cancel) // runs after the cleanup that waits for the client to exit
	conn := testzk.Dial(t, e.servers)
	curator := startRemoteClient(t, exec.CommandContext(ctx, e.java[0], "-XX:TieredStopAtLevel=1", "-cp", classes, "Discovery", conn.Server()))
	expect := func(lookup, want string) {
		t.Helper()
		curator.send(t, lookup)
		curator.expectReply(t, want)
	}
	expect("query", "10.0.0.1:80")

	var member sync.WaitGroup
	defer member.Wait()
	staying, leave := context.WithCancel(ctx)
	defer leave()
	member.Go(func() { _ = (&group.Member{ID: "web1", Data: value}).Stay(staying, conn, "/services/web") })
	must.Get(group.Gather(ctx, conn, "/services/web", 2, false))(t)

	expect("query", "10.0.0.1:80 10.0.0.7:8080")
	expect("provider", "10.0.0.1:80 10.0.0.7:8080")

	must.Get(conn.Set(ctx, "/services/web/web1", []byte("10.0.0.7:8080"), ops.Any))(t)
	expect("query", "invalid JSON")
}
