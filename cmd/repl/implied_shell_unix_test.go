//go:build linux || darwin

package repl_test

import (
	"testing"

	"github.com/zooctl/zooctl/localcluster/clustertest"
)

func TestServersFlagWithoutSubcommandOpensInteractiveShell(t *testing.T) {
	t.Parallel()
	w := shellIn(t, t.TempDir(), "-z", clustertest.Start(t, 1), "--read-only")
	w.Send("ls /; create /b\r")
	w.Shows("zookeeper")
	w.Shows("create /b: the connection is read-only")
}
