//go:build linux || darwin

package zkcli_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire/wiretest/faultproxy"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

func TestShellSuggestsReplacementForZkCliCommandOnlyOnce(t *testing.T) {
	t.Parallel()
	w := cmdtest.Bash(t, clustertest.Start(t, 1))
	w.Send("$zooctl shell\r")
	w.Expect("/> ")

	w.Send("getAcl /\r")
	w.Expect("getAcl is a command of zkCli.sh; zooctl's own is 'acl get PATH'\r\n")
	w.Expect("world:anyone:cdrwa")

	w.Send("getAcl / ; pwd\r")
	w.Until("the second answer", func() bool { return strings.Contains(w.Seen(), "\n/\r\n") })
	assert.NotContains(t, w.Seen(), "zooctl's own", "output of the second getAcl")
	assert.Contains(t, w.Seen(), "world:anyone:cdrwa", "output of the second getAcl")

	w.Send("exit\r")
	w.Expect("ready> ")
	w.Send("exit\r")
	w.Ends()
}

// TestInteractiveZkCliSanitizesItsOutput checks that 'zooctl zkcli' shows the zkCli.sh prompt, escapes control
// characters in values, and keeps secrets out of its history.
func TestInteractiveZkCliSanitizesItsOutput(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 1)
	conn := testzk.Dial(t, servers)
	must.Get(conn.Create(t.Context(), "/a", []byte("\x1b[31mred"), ops.CreateOptions{}))(t)

	w := cmdtest.Bash(t, servers)
	w.Send("$zooctl zkcli -server " + servers + "\r")
	w.Expect("[zk: " + servers + "(CONNECTED) 0] ")

	w.Send("get -w /a\r")
	w.Expect(`\x1b[31mred` + "\r\n")
	w.Expect("(CONNECTED) 1] ")

	must.Get(conn.Set(t.Context(), "/a", nil, ops.Any))(t)
	w.Expect("type:NodeDataChanged path:/a\r\n")

	w.Send("addauth digest bob:s3cret\rhistory\r")
	w.Expect("1 - (a line with a secret)\r\n")

	w.Send("\x03")
	w.Expect("ready> ")
	w.Send("echo status $?\r")
	w.Expect("status 130\r\n")

	w.Send("exit\r")
	w.Ends()
}

func TestAddWatchFailsWithoutPersistentWatches(t *testing.T) {
	t.Parallel()
	servers := testzk.First(clustertest.Start(t, 1))
	oldKeeper := faultproxy.New(t, servers, faultproxy.Keeper(false)).Addr

	out := cmdtest.Run(t, 1, oldKeeper, "zkcli", "-server", oldKeeper, "addWatch", "/a")
	assert.Contains(t, out, "do not support persistent watches", "output of addWatch")

	cmdtest.Run(t, 0, servers, "zkcli", "-server", servers, "addWatch", "/a")
}
