//go:build linux || darwin

package admin_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/cmd/internal/screen/screentest"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster/clustertest"
)

// After two of three servers are killed, "zooctl top" must show those two as "down" and the third as "no quorum".
func TestTopCommandShowsLossOfQuorum(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	ensemble := clustertest.New(t, clustertest.Size(3))
	servers := ensemble.Servers()
	ensemble.Kill("1", "2")

	s := screentest.Start(t, cmdtest.Command(t.TempDir(), "-z", servers, "top", "--interval", "200ms"), 80, 24)
	for i, role := range []string{"down", "down", "no quorum"} {
		s.Shows(fmt.Sprintf("%-20s %s", strings.Split(servers, ",")[i], role))
	}
	s.Shows("have found no quorum")
}
