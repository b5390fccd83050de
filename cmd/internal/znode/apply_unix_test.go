//go:build linux || darwin

package znode_test

import (
	"testing"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/internal/testutil/ptytest"
	"github.com/zooctl/zooctl/localcluster/clustertest"
)

func TestApplyShowsPlanAndAsksBeforeWriting(t *testing.T) {
	t.Parallel()
	w := ptytest.Start(t, cmdtest.ScriptInContext(t, "{servers: ["+clustertest.Start(t, 1)+"]}",
		`cd "$HOME"; mkdir conf; echo 5 > conf/replicas; "$0" create -p /app/replicas 3; "$0" apply conf /app; "$0" get /app/replicas; "$0" apply conf /app; "$0" get /app/replicas`))

	for _, answer := range []string{"n", "y"} {
		w.Expect("/app/replicas")
		w.Expect("-3")
		w.Expect("+5")
		w.Expect("apply creates 0, changes 1 and deletes 0 znodes in ")
		w.Expect("Go on? [y/N] ")
		w.Send(answer + "\r")
		if answer == "n" {
			w.Expect("not confirmed")
			w.Expect("3")
		}
	}

	w.Expect("created 0, changed 1, deleted 0")
	w.Expect("5")
	w.Ends()
}
