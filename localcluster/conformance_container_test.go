package localcluster_test

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
)

func TestServerDeletesUnusedContainersAfterConfiguredInterval(t *testing.T) {
	for _, engine := range engines() {
		for interval, want := range map[string]wire.Code{"1": wire.CodeNoNode, "9223372036854775807": wire.CodeOK} {
			t.Run(engine+"/"+interval, func(t *testing.T) {
				flags := []string{"-Dznode.container.checkIntervalMs=20", "-Dznode.container.maxNeverUsedIntervalMs=" + interval}
				c := wiretest.Connect(t, startWithConfig(t, engine, flags), sessionMillis)
				c.Must(wire.OpCreate, wiretest.Create("/persistent", "", 0))
				c.Must(wire.OpCreateContainer, wiretest.Create("/unused", "value", wire.FlagContainer))

				awaitContainerSearch(t, c)
				if want == wire.CodeNoNode {
					awaitDeletion(t, c, "/unused")
				}

				assert.Equal(t, want, c.Call(wire.OpExists, wiretest.Read("/unused")).Err, "exists for the unused container")
				assert.Equal(t, wire.CodeOK, c.Call(wire.OpExists, wiretest.Read("/persistent")).Err, "exists for a persistent znode")
			})
		}
	}
}

// awaitContainerSearch waits until the server has looked for containers to delete.
func awaitContainerSearch(t *testing.T, c *wiretest.Client) {
	t.Helper()

	// One transaction creates both znodes, so that the container is never unused.
	c.Must(wire.OpMulti, &wire.MultiRequest{Ops: []wire.MultiOp{
		{Op: wire.OpCreateContainer, Create: *wiretest.Create("/used", "", wire.FlagContainer)},
		{Op: wire.OpCreate, Create: *wiretest.Create("/used/child", "", 0)},
	}})
	c.Must(wire.OpDelete, &wire.DeleteRequest{Path: "/used/child", Version: -1})

	awaitDeletion(t, c, "/used")
}

func awaitDeletion(t *testing.T, c *wiretest.Client, path string) {
	t.Helper()
	testwait.Until(t, path+" is deleted", func() bool { return c.Call(wire.OpExists, wiretest.Read(path)).Err == wire.CodeNoNode })
}
