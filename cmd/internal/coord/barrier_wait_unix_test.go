//go:build linux || darwin

package coord_test

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/internal/testutil/ptytest"
	"github.com/zooctl/zooctl/localcluster/clustertest"
)

func TestBarrierWaitReportsMissingChrootOnTerminal(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 1)
	cmdtest.Run(t, 0, servers, "create", "/app")
	for chroot, want := range map[string]bool{"/app": false, "/typo": true} {
		w := ptytest.Start(t, cmdtest.Command(t.TempDir(), "-z", servers+chroot, "barrier", "wait", "/gate"))
		if want {
			w.Expect("chroot")
		}
		assert.Zero(t, w.Ends(), "exit code under %s", chroot)
		assert.NotContains(t, w.Seen(), "chroot", "remaining output under %s", chroot)
	}
}
