package clustertest

import (
	"errors"
	"testing"

	"github.com/zooctl/zooctl/ops"
)

// Children returns the children of a znode after a sync. A missing znode counts as having no children,
// because the server may have deleted it as an empty container.
func Children(t testing.TB, c *ops.Conn, path string) []string {
	t.Helper()
	names, err := c.FreshChildren(t.Context(), path)
	if err != nil && !errors.Is(err, ops.ErrNoNode) {
		t.Fatal(err)
	}
	return names
}
