//go:build linux || darwin

package znode_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/localcluster/clustertest"
)

func TestCreateSaysOnATerminalThatItHoldsAnEphemeralZnode(t *testing.T) {
	t.Parallel()
	w := cmdtest.Bash(t, clustertest.Start(t, 1))

	w.Send("$zooctl create -e /held x\r")
	w.Expect("create /held: holding the ephemeral znode; press Ctrl-C")
	w.Send("\x03")
	w.Expect("ready> ")
	w.Send("$zooctl exists /held; echo status $?\r")
	w.Expect("status 1\r\n")

	// Ctrl-C does not reach a background command, and the other commands return at once.
	w.Send("$zooctl create -e /job & $zooctl wait /job; kill $!; wait; ")
	w.Send(`sh -c '"$0" create -e /script & "$0" wait /script; kill $!; wait' "$zooctl"; `)
	w.Send("$zooctl create /plain; $zooctl create -e /pid --pid $$; $zooctl shell -c 'create -e /shell'; echo done $?\r")
	w.Until("the end of the commands", func() bool { return strings.Contains(w.Seen(), "done 0\r\n") })
	assert.NotContains(t, w.Seen(), "holding", "output of commands that do not wait for Ctrl-C")

	w.Send("exit\r")
	w.Ends()
}
