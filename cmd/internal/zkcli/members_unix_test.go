//go:build linux || darwin

package zkcli_test

import (
	"context"
	"os"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/ops"
)

func TestConfigReadsAndWatchesMembersUnderChroot(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithTimeout(t.Context(), testwait.Timeout)
	defer cancel()
	f := newFixture(ctx, t, os.Getenv("ZOOCTL_TEST_DIST"))
	must.Get(f.super.Create(ctx, "/app", nil, ops.CreateOptions{}))(t)

	w := cmdtest.Bash(t, f.address)
	w.Send("$zooctl zkcli -server " + f.address + "/app\r")
	w.Expect("(CONNECTED) 0] ")
	w.Send("config\r")
	w.Expect(f.values["SELF"])
	w.Expect("(CONNECTED) 1] ")
	w.Send("config -w\r")
	w.Expect(f.values["SELF"])
	w.Expect("(CONNECTED) 2] ")

	_, err := f.super.Reconfig(ctx, f.values["OBSERVER2"], "", -1)
	require.NoError(t, err, "add an observer")
	w.Expect("type:NodeDataChanged path:/zookeeper/config\r\n")

	w.Send("exit\r")
	w.Expect("ready> ")
	w.Send("exit\r")
	w.Ends()
}
