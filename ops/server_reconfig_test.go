package ops_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/localcluster/server"
	"github.com/zooctl/zooctl/ops"
)

func TestReconfigChangesTheMembersThatWereRead(t *testing.T) {
	t.Parallel()
	testkind.Embedded(t, "the servers of these tests allow no reconfiguration")
	servers := clustertest.Embedded(t, 3, func(c *server.Config) { c.Reconfig, c.SkipACL = true, true })
	c, err := ops.Dial(t.Context(), ops.Config{Servers: strings.Split(servers, ",")[:1]})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	text, err := c.Reconfig(t.Context(), "", "3", 0)
	if err != nil || !strings.Contains(text, "server.2=") || strings.Contains(text, "server.3=") {
		t.Fatalf("%q, %v", text, err)
	}
	if _, err := c.Reconfig(t.Context(), "", "2", 0); !errors.Is(err, ops.ErrBadVersion) {
		t.Errorf("members that were changed since: %v", err)
	}
}
