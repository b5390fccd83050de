//go:build unix

package e2e_test

import (
	"context"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/cmd"
	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/internal/testutil/hinttest"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

// Some error messages suggest a command to run next. The tests in this file provoke the errors that need a race or a
// network fault, and run the suggested command. The scripts in testdata/hints cover the other suggestions.

// hookedWriter collects zooctl's output and passes each chunk to the onWrite callback. "zooctl --trace" prints a line
// for each ZooKeeper request, so the callback lets a test act between two requests.
type hookedWriter struct {
	mu      sync.Mutex
	text    []byte
	onWrite func(line string)
}

func (w *hookedWriter) Write(line []byte) (int, error) {
	if w.onWrite != nil {
		w.onWrite(string(line))
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.text = append(w.text, line...)
	return len(line), nil
}

// runWithOutputHook runs zooctl in this process and returns its combined output. onWrite may be nil.
func runWithOutputHook(ctx context.Context, t *testing.T, onWrite func(line string), words ...string) string {
	env := cmdtest.InProcessEnv(t.TempDir())
	out := &hookedWriter{onWrite: onWrite}
	a := cmd.NewApp(strings.NewReader(""), out, out, func(name string) string { return env[name] })
	a.Run(ctx, words)
	a.Shell.Close()
	return string(out.text)
}

func createWithParents(t *testing.T, conn *ops.Conn, path string, o ops.CreateOptions) {
	t.Helper()
	o.Parents = true
	_, err := conn.Create(t.Context(), path, nil, o)
	assert.NoError(t, err, "create %s", path)
}

func TestRecursiveDeleteSuggestsHowToFindConcurrentWriter(t *testing.T) {
	testkind.Slow(t)
	testkind.SkipIfShort(t)
	t.Parallel()

	servers := clustertest.Start(t, 1)
	owner := testzk.Dial(t, servers)
	createWithParents(t, owner, "/s v c", ops.CreateOptions{})

	// The owner adds a child after each listing. A scan may send the listing in a multiRead, together with the value.
	output := runWithOutputHook(t.Context(), t, func(line string) {
		switch op, _, _ := strings.Cut(line, " "); op {
		case "getChildren", "getChildren2", "getAllChildrenNumber", "multiRead":
			createWithParents(t, owner, "/s v c/alive-", ops.CreateOptions{Ephemeral: true, Sequential: true})
		}
	}, "--servers", servers, "--trace", "rm", "-r", "/s v c")

	assert.Contains(t, hinttest.Follow(t, "outcome.findClient", output), "127.0.0.1:", "the suggested command should show the client's address")
}

func TestReconfigSuggestsListingMembersIfItsOutcomeIsUnknown(t *testing.T) {
	testkind.SkipIfShort(t)
	t.Parallel()

	proxy := wiretest.NewProxy(t, testzk.First(clustertest.Start(t, 3)))
	proxy.CutReply(wire.OpReconfig)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()

	output := runWithOutputHook(ctx, t, func(line string) {
		if strings.HasPrefix(line, "reconfig") {
			cancel()
		}
	}, "--servers", proxy.Addr, "--trace", "reconfig", "rm", "3", "--force", "--yes")

	members := hinttest.Follow(t, "admin.checkChange", output)
	assert.Equal(t, 3, strings.Count(members, "participant"), "participants after the rejected change:\n%s", members)
}

func TestFailureToSetLockACLPrintsRepairCommand(t *testing.T) {
	testkind.SkipIfShort(t)
	t.Parallel()

	servers := clustertest.Start(t, 1)
	admin, proxy := testzk.Dial(t, servers), wiretest.NewProxy(t, servers)
	proxy.Refuse(wire.OpSetACL, wire.CodeNoAuth)
	local := []wire.ACL{{Perms: wire.PermAll, Scheme: "ip", ID: "127.0.0.1"}}
	createWithParents(t, admin, "/a b", ops.CreateOptions{ACL: local})

	// 'lock run' creates its znode with an open ACL and then tries to apply the parent's ACL, which the proxy rejects.
	// The sleep command keeps the lock held until the test cancels ctx.
	warning := make(chan string, 1)
	ctx, endJob := context.WithCancel(t.Context())
	var line sync.WaitGroup
	defer line.Wait()
	defer endJob()
	line.Go(func() {
		defer close(warning)
		runWithOutputHook(ctx, t, func(text string) {
			if strings.Contains(text, "has just changed") {
				warning <- text
			}
		}, "--servers", proxy.Addr, "lock", "run", "/a b", "--", "sleep", "600")
	})

	hinttest.Follow(t, "ops.setACLAgain", strings.ReplaceAll(<-warning, proxy.Addr, servers), "ENTRY=ip:127.0.0.1:cdrwa")

	entries, _, err := admin.Children(t.Context(), "/a b")
	require.NoError(t, err)
	require.NotEmpty(t, entries, "lock entries")
	found := must.Get(admin.ACLs(t.Context(), []string{"/a b/" + entries[0]}))(t)
	assert.Equal(t, local, found[0].ACL, "ACL of the lock entry after the suggested command")
}
