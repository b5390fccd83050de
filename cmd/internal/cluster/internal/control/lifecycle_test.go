package control

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

func (c *controlClient) create(conn *ops.Conn, paths ...string) {
	c.t.Helper()
	for _, path := range paths {
		must.Get(conn.Create(c.t.Context(), path, []byte("initial"), ops.CreateOptions{}))(c.t)
	}
}

// The ZooKeeper test fixture connects a user's test to the servers through a proxy. Afterwards, the fixture must revert
// the writes that passed through the proxy, and keep the writes of clients that connected directly.
func TestFixtureCleanupDoesNotRevertWritesOfUnrelatedClients(t *testing.T) {
	t.Parallel()
	b, ctx := newControlClient(t), t.Context()
	defer b.end()
	direct := b.dial(b.call(0, `"op":"up","engine":%q`, clustertest.Engine()).Servers[0].(string))
	defer direct.Close()
	b.create(direct, "/old")

	ignoreChroot := func(restore bool) *ops.Conn {
		scope := b.call(0, `"op":"open","ensemble":1`)
		b.call(0, `"op":"begin","scope":%d,"restore":%v`, scope.Scope, restore)
		return b.dial(strings.TrimSuffix(scope.Connect, scope.Chroot))
	}
	wantChildren := func(path string, want ...string) {
		t.Helper()
		if got := slices.Sorted(slices.Values(clustertest.Children(t, direct, path))); !slices.Equal(got, want) {
			t.Errorf("%s has the children %q, want %q", path, got, want)
		}
	}

	conn := ignoreChroot(true)
	b.create(conn, "/group", "/group/a", "/old/child", "/parent", "/recreated")
	must.Get(conn.Create(ctx, "/n-", nil, ops.CreateOptions{Sequential: true}))(b.t)
	require.NoError(t, conn.Delete(ctx, "/recreated", ops.Any))
	b.create(direct, "/direct", "/parent/direct", "/recreated")
	_, err := conn.Create(ctx, "/direct", nil, ops.CreateOptions{})
	require.ErrorIs(t, err, ops.ErrNodeExists, "create /direct")
	must.Get(conn.Set(ctx, "/old", []byte("changed"), ops.Any))(b.t)
	for _, path := range []string{"/group", "/old", "/parent", "/"} {
		must.Get(conn.SetACL(ctx, path, []wire.ACL{{Perms: wire.PermAdmin, Scheme: "world", ID: "anyone"}}, ops.Any))(b.t)
	}
	conn.Close()

	if report := b.call(0, `"op":"finish","scope":1`).Report; !strings.Contains(report, chrootNote) {
		t.Errorf("the report does not mention the chroot:\n%s", report)
	}

	b.call(0, `"op":"close","scope":1`)
	wantChildren("/", "direct", "old", "parent", "recreated", "zookeeper")
	wantChildren("/old")
	wantChildren("/parent", "direct")
	value, _, err := direct.Get(ctx, "/old")
	require.NoError(t, err, "get /old")
	assert.Equal(t, "initial", string(value), "value of /old")

	overlapping, unrestored := ignoreChroot(true), ignoreChroot(false)
	b.create(overlapping, "/old/overlapping")
	b.create(unrestored, "/old/unrestored")
	overlapping.Close()
	unrestored.Close()

	b.call(0, `"op":"close","scope":2`)
	b.call(0, `"op":"close","scope":3`)
	wantChildren("/old", "overlapping", "unrestored")
}

// The ZooKeeper test fixture sends the "finish" request when a user's test ends. A create request that the proxy was
// told to delay for an hour must then complete.
func TestFixtureTeardownCancelsInjectedNetworkDelay(t *testing.T) {
	t.Parallel()
	b := newControlClient(t)
	defer b.end()
	b.call(0, `"op":"up","engine":%q`, clustertest.Engine())
	conn := b.dial(b.call(0, `"op":"open","ensemble":1`).Connect)
	defer conn.Close()

	for i, action := range []string{"silence", "delay"} {
		b.call(0, `"op":"begin","scope":1`)
		b.call(0, `"op":"fault","scope":1,"rule":"%s 1h create"`, action)
		created := make(chan error, 1)
		go func() {
			_, err := conn.Create(t.Context(), "/"+action, nil, ops.CreateOptions{})
			created <- err
		}()

		b.call(0, `"op":"await","fault":%d,"timeout":180`, i+1)
		b.call(0, `"op":"remove","fault":%d`, i+1)
		report := b.call(0, `"op":"finish","scope":1`).Report
		assert.Contains(t, report, " /"+action+"  (match 1", "report")
		assert.Equal(t, 1, strings.Count(report, "the rule"), "rules in the report:\n%s", report)
		assert.NotContains(t, report, chrootNote, "report")
		require.NoError(t, <-created)
	}

	for _, record := range b.call(0, `"op":"trace","scope":1`).Records {
		if record.Path == "/silence" {
			t.Errorf("the trace includes the previous test: %+v", record)
		}
	}
}

// The ZooKeeper test fixture sends the "finish" request when a user's test ends. A client that the proxy was told to
// disconnect for an hour must then be able to reconnect.
func TestFixtureTeardownEndsSimulatedServerOutage(t *testing.T) {
	t.Parallel()
	b := newControlClient(t)
	defer b.end()
	b.call(0, `"op":"up","engine":%q`, clustertest.Engine())
	conn := b.dial(b.call(0, `"op":"open","ensemble":1`).Connect)
	defer conn.Close()

	b.call(0, `"op":"fault","scope":1,"rule":"disconnect 1h create"`)
	b.create(conn, "/a")
	b.call(0, `"op":"await","fault":1,"timeout":180`)

	b.call(0, `"op":"finish","scope":1`)
	assert.Equal(t, []string{"a"}, clustertest.Children(t, conn, "/"), "znodes after the outage")
}

func TestStartingOrResumingARunningServerSucceeds(t *testing.T) {
	testkind.Embedded(t, "it restarts a server several times")
	t.Parallel()
	b := newControlClient(t)
	defer b.end()
	b.call(0, `"op":"up"`)
	scope := b.call(0, `"op":"open","ensemble":1`)

	for fault, undo := range map[string]string{"kill": "start", "pause": "resume"} {
		b.call(0, `"op":%q,"scope":1,"servers":["leader"]`, fault)
		b.call(0, `"op":"finish","scope":1`)
		b.dial(scope.Connect).Close()
		for _, want := range []string{"[1]", "[]"} {
			if got := fmt.Sprint(b.call(0, `"op":%q,"scope":1,"servers":["leader"]`, undo).Servers); got != want {
				t.Errorf("%s returned %s, want %s", undo, got, want)
			}
		}
	}
}

// The proxy injects one NoAuth error and 99 NoNode errors. The report of injected faults must include the NoAuth error.
func TestFrequentFaultDoesNotCrowdRareFaultOutOfReport(t *testing.T) {
	testkind.Embedded(t, "the servers do not matter")
	t.Parallel()
	b := newControlClient(t)
	defer b.end()
	b.call(0, `"op":"up"`)
	conn := b.dial(b.call(0, `"op":"open","ensemble":1`).Connect)
	defer conn.Close()

	b.call(0, `"op":"fault","scope":1,"rule":"error NoAuth exists at 2"`)
	b.call(0, `"op":"fault","scope":1,"rule":"error NoNode exists"`)
	for i := 1; i <= 100; i++ {
		_, _, err := conn.Exists(t.Context(), fmt.Sprint("/n", i))
		assert.Equal(t, i == 2, errors.Is(err, ops.ErrNoAuth), "whether request %d failed with NoAuth: %v", i, err)
	}

	if report := b.call(0, `"op":"verdict","scope":1`).Report; !strings.Contains(report, "exists /n2  (match 2") {
		t.Errorf("the report lacks the faulted request:\n%s", report)
	}
}

func TestFsyncIsOffUnlessRequested(t *testing.T) {
	testkind.Embedded(t, "it reads the embedded server's fsync counter")
	t.Parallel()
	b := newControlClient(t)
	defer b.end()

	b.call(64, `"op":"up","fsync":"yes"`)
	for _, fsync := range []string{"null", "true"} {
		server := b.call(0, `"op":"up","fsync":%s`, fsync).Servers[0].(string)
		b.dial(server).Close()
		metrics, err := wiretest.Word(server, "mntr")
		require.NoError(t, err, "mntr")
		assert.Equal(t, fsync == "true", regexp.MustCompile(`zk_cnt_fsynctime\s+[1-9]`).MatchString(metrics), "whether the server synced with fsync=%s", fsync)
	}
}
