package ops_test

import (
	"errors"
	"testing"

	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

func recreate(t *testing.T, c *ops.Conn, path, data string) ops.Stat {
	t.Helper()
	if err := c.Delete(t.Context(), path, ops.Any); err != nil && !errors.Is(err, ops.ErrNoNode) {
		t.Fatal(err)
	}
	if _, err := c.Create(t.Context(), path, []byte(data), ops.CreateOptions{}); err != nil {
		t.Fatal(err)
	}
	stat, err := c.Stat(t.Context(), path)
	if err != nil {
		t.Fatal(err)
	}
	return stat
}

func TestUpdateReadsARecreatedZnodeAgain(t *testing.T) {
	t.Parallel()
	c := clustertest.Dial(t, clustertest.Start(t, 1))
	recreate(t, c, "/updated", "old")
	_, err := c.Update(t.Context(), "/updated", func(data []byte, _ ops.Stat) ([]byte, error) {
		if string(data) == "old" {
			recreate(t, c, "/updated", "new")
		}
		return append(data, '!'), nil
	})
	if data, _, _ := c.Get(t.Context(), "/updated"); err != nil || string(data) != "new!" {
		t.Errorf("the value is %q: %v", data, err)
	}
}

func TestDeleteUnchangedKeepsARecreatedZnode(t *testing.T) {
	t.Parallel()
	c := clustertest.Dial(t, clustertest.Start(t, 1))
	seen := recreate(t, c, "/replaced", "old")
	recreate(t, c, "/replaced", "new")
	n, err := c.DeleteUnchanged(t.Context(), []ops.Entry{{Path: "/replaced", Stat: &seen}}, ops.RemoveOptions{})
	if n != 0 || !errors.Is(err, ops.ErrBadVersion) {
		t.Errorf("deleted %d: %v", n, err)
	}
}
