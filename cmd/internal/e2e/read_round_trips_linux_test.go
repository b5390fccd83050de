package e2e_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
)

// TestReadingMissingZnodeSuggestsSimilarPath covers a stderr that someone may read.
func TestMissingZnodeNeedsNoSuggestionIfStderrIsDiscarded(t *testing.T) {
	testkind.SkipIfShort(t)
	t.Parallel()
	fixture := newRoundTripFixture(t)
	fixture.discardStderr = true

	for _, line := range []string{"get /countre", "get /app/a/b/c", "stat /countre", "counter get /countre"} {
		res := fixture.start(t, line, noLoss)()
		res.checkExit(t, 66)
		checkRoundTrips(t, line, res, 2)
	}
}

// The completion scripts of all shells ask for a slash after the znodes that have children.
func TestCompletionClosesItsSessionWithTheLastRead(t *testing.T) {
	testkind.Timed(t) // a completion gives up after two seconds, and the proxy holds back each reply
	testkind.SkipIfShort(t)
	fixture := newRoundTripFixture(t)
	for _, line := range []string{"__complete get /app/", "__complete lock run /"} {
		checkRoundTrips(t, line, fixture.mustRun(t, line), 2)
	}

	fixture.env = []string{"ZOOCTL_COMPLETE_PARENTS=1"}
	for _, path := range []string{"/app/b", "/app/b/child", "/app/c", "/app/c/" + recipelayout.Placeholder} {
		must.Get(fixture.conn.Create(t.Context(), path, nil, ops.CreateOptions{}))(t)
	}

	for line, want := range map[string]string{
		"__complete get /app/":  "/app/a\n/app/b/\n/app/c\n",
		"__complete set /app/b": "/app/b/\n",
		"__complete set /app/":  "/app/a\n/app/b\n/app/c\n",
	} {
		res := fixture.mustRun(t, line)
		suggestions, _, _ := strings.Cut(res.stdout, ":")
		assert.Equal(t, want, suggestions, "suggestions of %q", line)
		checkRoundTrips(t, line, res, 3)
	}

	res := fixture.start(t, "__complete get /app/", lostReplies)()
	assert.Contains(t, res.stdout, "/app/b/\n", "suggestions after lost replies")
	res.checkReconnected(t)
}

// The cases run one at a time, because writes elsewhere on the servers can change the count of an export.
func TestBulkCommandsStayWithinTheirRoundTripBudgets(t *testing.T) {
	testkind.Slow(t)
	testkind.SkipIfShort(t)
	t.Parallel()
	fixture := newRoundTripFixture(t)
	newChildren := znodes("v", "/p/{}", "/p/{}/a")

	for i, c := range []struct {
		listCase
		entries, most int
	}{
		{listCase{line: "ls -l /p", given: leaves}, 10, 6},
		{listCase{line: "ls -R /p", given: leaves}, 8, 4},
		{listCase{line: "export /p f.json", given: subtrees}, 200, 25},
		{listCase{line: "mv /p /q", given: subtrees}, 200, 42},

		// Each new znode inherits the ACL of another parent.
		{listCase{line: "txn -", stdin: "create /p/{}/new v", given: leaves}, 200, 24},
		{listCase{line: "txn -", stdin: "create -s /p/{}/new v", given: leaves}, 200, 16},
		{listCase{line: "import f.json", given: newChildren, before: []string{"export /p f.json --no-acl", "rm /p/*/a"}}, 200, 24},
	} {
		t.Run(strings.ReplaceAll(c.line, "/", ""), func(t *testing.T) {
			got := fixture.countRoundTrips(t, c.listCase, fmt.Sprintf("/case%d", i), c.entries)
			t.Logf("%s: %d round trips for %d entries", c.line, got, c.entries)
			assert.LessOrEqual(t, got, c.most, "round trips of %q for %d entries", c.line, c.entries)
		})
	}
}

// The ACLs of the parents are read concurrently, which must not mix them up.
func TestImportGivesEachNewZnodeTheACLOfItsOwnParent(t *testing.T) {
	testkind.SkipIfShort(t)
	t.Parallel()
	fixture := newRoundTripFixture(t)
	names := []string{"1", "2", "3"}
	znodes("", "/source/{}", "/source/{}/new")(t, fixture.conn, names)

	cmdtest.Create(t, fixture.conn, "/copy")
	aclOf := func(name string) []ops.ACL {
		return []ops.ACL{{Perms: ops.PermAll, Scheme: "ip", ID: "127.0.0.1"}, {Perms: ops.PermRead, Scheme: "ip", ID: "127.0.1." + name}}
	}
	for _, name := range names {
		must.Get(fixture.conn.Create(t.Context(), "/copy/"+name, nil, ops.CreateOptions{ACL: aclOf(name)}))(t)
	}

	file := t.TempDir() + "/f.json"
	cmdtest.Run(t, 0, fixture.server, "export", "/source", file, "--no-acl")
	cmdtest.Run(t, 0, fixture.server, "import", file, "/copy")

	for _, name := range names {
		acl, _, err := fixture.conn.ACL(t.Context(), "/copy/"+name+"/new")
		require.NoError(t, err)
		assert.Equal(t, aclOf(name), acl, "ACL of /copy/%s/new", name)
	}
}

func TestServerKindIsDetectedDuringTheFirstRead(t *testing.T) {
	testkind.SkipIfShort(t)
	t.Parallel()
	fixture := newRoundTripFixture(t)

	for _, line := range []string{"ls -R /app", "get /app /lock"} {
		res := fixture.mustRun(t, line)
		first := res.roundTrips[1]
		assert.Contains(t, string(first.bytes), "/keeper/api_version", "first reads of %q", line)
		assert.Contains(t, string(first.bytes), "/app", "first reads of %q", line)
		assert.NotContains(t, first.requests, wire.OpMultiRead, "%q sends multiRead before it knows the servers", line)
	}
}
