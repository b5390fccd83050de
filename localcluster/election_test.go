package localcluster_test

import (
	"testing"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster"
)

// The servers notice a paused leader only by a timeout, so there is none when Pause returns.
func TestLeaderSelectorWaitsForTheElection(t *testing.T) {
	testkind.Embedded(t, "selectors are the same for both engines")
	ctx := fresh(t)
	c, _ := up(t, ctx, localcluster.Spec{Name: "elect", Size: 3})
	if _, err := c.Pause(ctx, []string{"leader"}); err != nil {
		t.Fatal(err)
	}
	st, err := c.Kill(ctx, []string{"leader"})
	if err != nil || count(states(st), "paused") != 1 || count(states(st), "killed") != 1 {
		t.Errorf("%v, %v", states(st), err)
	}
}
