//go:build linux || darwin

package znode_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/internal/testutil/ptytest"
	"github.com/zooctl/zooctl/localcluster/clustertest"
)

func TestExportPointsOutUnsupportedCompressionOnTerminal(t *testing.T) {
	t.Parallel()
	w := ptytest.Start(t, cmdtest.ScriptInContext(t, "{servers: ["+clustertest.Start(t, 1)+"]}",
		`cd "$HOME"; "$0" create /app; for file in app.json app.json.gz app.json.zst app.json.xz; do "$0" export /app $file; done`))
	seen := ""
	w.Until("the notice", func() bool { seen = w.Seen(); return strings.Contains(seen, "app.json.xz is not compressed") })
	w.Ends()
	assert.Equal(t, 1, strings.Count(seen, "not compressed"), "number of notices in %q", seen)
}
