//go:build linux || darwin

package e2e_test

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/internal/testutil/ptytest"
	"github.com/zooctl/zooctl/localcluster/clustertest"
)

// The nested command cannot ask, so it fails unless it inherits the confirmation.
func TestConfirmationCoversNestedCommands(t *testing.T) {
	t.Parallel()
	w := ptytest.Start(t, cmdtest.ScriptInContext(t, "{servers: ["+clustertest.Start(t, 1)+"], protected: true}",
		`"$0" lock run /l -- sh -c '"$0" create /nested </dev/null' "$0"`))
	w.Expect("[y/N] ")
	w.Send("y\r")
	status := w.Ends()
	assert.Zero(t, status, "exit code of the nested command:\n%s", w.Seen())
}
