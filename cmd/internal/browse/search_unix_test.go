//go:build linux || darwin

package browse_test

import (
	"slices"
	"testing"

	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest/faultproxy"
	"github.com/zooctl/zooctl/localcluster/clustertest"
)

func TestSearchForAFullPathDoesNotWaitForTheScan(t *testing.T) {
	conn := testzk.Dial(t, clustertest.Start(t, 1))
	createZnodes(t, conn, map[string]string{"/a/huge/x": "", "/z/deep/target": ""})

	// The scan never gets past /a/huge.
	isHuge := func(op wire.MultiOp) bool { return op.Path == "/a/huge" }
	proxy := faultproxy.New(t, conn.Server(), faultproxy.Rules{Request: func(r faultproxy.Request) faultproxy.Fate {
		return faultproxy.Fate{Drop: r.Path == "/a/huge" || slices.ContainsFunc(r.Ops, isHuge)}
	}})
	s := browse(t, 80, 24, proxy.Addr, "", "/z")
	s.Shows("│ /z")

	s.Send("//z/deep/target\r")
	s.Shows(`match 1 of 1 for "/z/deep/target", searching`)
}

func TestSearchForAFullPathStaysThereAndFindsOtherMatches(t *testing.T) {
	servers := clustertest.Start(t, 1)
	createZnodes(t, testzk.Dial(t, servers), map[string]string{"/a/m/key": "nested", "/m/key": "exact", "/m/key2": ""})
	s := browse(t, 80, 24, servers, "")
	s.Shows("│ /")

	s.Send("//m/key\r")
	s.Shows(`match 2 of 3 for "/m/key"`)
	s.Shows("│ exact")

	s.Send("//m/ke\r") // no znode has this path
	s.Shows(`match 1 of 3 for "/m/ke"`)
	s.Shows("│ nested")
}
