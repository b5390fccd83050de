//go:build linux || darwin

package znode_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/internal/testutil/ptytest"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
	"github.com/zooctl/zooctl/localcluster/clustertest"
)

func TestProgressBarAppearsDuringSlowRemovalAndIsErased(t *testing.T) {
	testkind.Timed(t)
	t.Parallel()
	w := ptytest.Start(t, cmdtest.ScriptInContext(t, "{servers: ["+clustertest.Start(t, 1)+"]}",
		`"$0" create /slow; for i in 1 2 3 4 5 6 7 8 9; do "$0" create /slow/$i; done; "$0" rm -r --yes --rate 5 /slow && echo "all gone"`))

	w.Expect("deleted ")
	w.Expect(" of 10")
	seen := ""
	w.Until("the end", func() bool { seen = w.Seen(); return strings.Contains(seen, "all gone\r\n") })
	w.Ends()

	const eraseRow = "\r\x1b[K"
	assert.Contains(t, seen[strings.LastIndexByte(seen, ']'):], eraseRow, "the last progress bar should be erased: %q", seen)
}

// TestRecursiveCommandsShowProgress adds network latency, so that each command runs long enough to show a progress
// bar.
func TestRecursiveCommandsShowProgress(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	server := clustertest.Start(t, 1)
	c := testzk.Dial(t, server)
	creates := []wire.MultiOp{{Op: wire.OpCreate, Create: wire.CreateRequest{Path: "/t", ACL: wire.WorldACL()}}}
	for i := range 6000 {
		creates = append(creates, wire.MultiOp{Op: wire.OpCreate, Create: wire.CreateRequest{Path: fmt.Sprint("/t/", i), ACL: wire.WorldACL()}})
	}
	require.NoError(t, c.Commit(t.Context(), creates))

	config := "{servers: [" + wiretest.Distant(t, server, 20*time.Millisecond) + "]}"
	for line, want := range map[string]string{
		"export /t > out":          "read ",
		"cp /t @out":               "read ",
		"diff /t @t.jsonl":         "compared ",
		"plan t.jsonl":             "compared ",
		"import t.jsonl --dry-run": "compared ",
	} {
		w := ptytest.Start(t, cmdtest.ScriptInContext(t, config, `cd "$HOME"; env -u ZOOCTL_CONTEXT "$0" -z `+server+` --quiet export /t t.jsonl; "$0" `+line))
		defer func() { // check the output after the loop, so that all commands run concurrently
			w.Expect(want)
			w.Ends()
		}()
	}
}
