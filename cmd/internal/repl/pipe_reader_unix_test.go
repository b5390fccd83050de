//go:build unix

package repl_test

import (
	"testing"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/internal/testutil/ptytest"
	"github.com/zooctl/zooctl/localcluster/clustertest"
)

func TestReaderOfContinuousApplyStartsBeforeAnyOutput(t *testing.T) {
	t.Parallel()
	prompt := ptytest.Start(t, cmdtest.ScriptInContext(t, "{servers: ["+clustertest.Start(t, 1)+"]}",
		`cd '`+t.TempDir()+`'; "$0" mkdir /a; "$0" export /a > a.yaml; TERM=dumb exec "$0" shell`))
	prompt.Expect("/> ")
	prompt.Send("apply a.yaml --watch | echo reader $((1+1))\r")
	prompt.Expect("reader 2")
}
