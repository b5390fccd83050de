//go:build linux || darwin

package coord_test

import (
	"testing"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/internal/testutil/ptytest"
	"github.com/zooctl/zooctl/localcluster/clustertest"
)

// tmux and bash's command substitution both start zooctl with SIGTTIN and SIGTTOU ignored.
func TestCommandUnderLockCanReadTerminalEvenIfSIGTTINIsIgnored(t *testing.T) {
	t.Parallel()
	w := ptytest.Start(t, cmdtest.ScriptInContext(t, "{servers: ["+clustertest.Start(t, 1)+"]}",
		`trap '' TTIN TTOU; answer=$("$0" lock run /asks -- head -1); echo "it read [$answer]"`))
	w.Send("typed\r")
	w.Expect("it read [typed]")
	w.Ends()
}
