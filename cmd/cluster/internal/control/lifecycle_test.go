package control

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire"
	"github.com/zooctl/zooctl/ops/wire/wiretest"
)

func (b *binding) must(_ any, err error) {
	b.t.Helper()
	if err != nil {
		b.t.Fatal(err)
	}
}

func (b *binding) create(conn *ops.Conn, paths ...string) {
	b.t.Helper()
	for _, path := range paths {
		b.must(conn.Create(b.t.Context(), path, []byte("initial"), ops.CreateOptions{}))
	}
}

func TestCloseRevertsOnlyWritesThroughTheProxy(t *testing.T) {
	t.Parallel()
	b, ctx := newBinding(t), t.Context()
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
	b.must(conn.Create(ctx, "/n-", nil, ops.CreateOptions{Sequential: true}))
	b.must(nil, conn.Delete(ctx, "/recreated", ops.Any))
	b.create(direct, "/direct", "/parent/direct", "/recreated")
	if _, err := conn.Create(ctx, "/direct", nil, ops.CreateOptions{}); !errors.Is(err, ops.ErrNodeExists) {
		t.Fatal(err)
	}
	b.must(conn.Set(ctx, "/old", []byte("changed"), ops.Any))
	for _, path := range []string{"/group", "/old", "/parent", "/"} {
		b.must(conn.SetACL(ctx, path, []wire.ACL{{Perms: wire.PermAdmin, Scheme: "world", ID: "anyone"}}, ops.Any))
	}
	conn.Close()
	if report := b.call(0, `"op":"finish","scope":1`).Report; !strings.Contains(report, chrootNote) {
		t.Errorf("the report does not mention the chroot:\n%s", report)
	}
	b.call(0, `"op":"close","scope":1`)
	wantChildren("/", "direct", "old", "parent", "recreated", "zookeeper")
	wantChildren("/old")
	wantChildren("/parent", "direct")
	if value, _, err := direct.Get(ctx, "/old"); string(value) != "initial" {
		t.Errorf("/old has the value %q: %v", value, err)
	}

	overlapping, unrestored := ignoreChroot(true), ignoreChroot(false)
	b.create(overlapping, "/old/overlapping")
	b.create(unrestored, "/old/unrestored")
	overlapping.Close()
	unrestored.Close()
	b.call(0, `"op":"close","scope":2`)
	b.call(0, `"op":"close","scope":3`)
	wantChildren("/old", "overlapping", "unrestored")
}

func TestFinishStopsSilencesAndDelaysAndKeepsTheSession(t *testing.T) {
	t.Parallel()
	b := newBinding(t)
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
		if !strings.Contains(report, " /"+action+"  (match 1") || strings.Count(report, "the rule") != 1 || strings.Contains(report, chrootNote) {
			t.Errorf("unexpected report:\n%s", report)
		}
		b.must(nil, <-created)
	}
	for _, record := range b.call(0, `"op":"trace","scope":1`).Records {
		if record.Path == "/silence" {
			t.Errorf("the trace includes the previous test: %+v", record)
		}
	}
}

func TestFinishRepairsServersAndTeardownCanDoSoAgain(t *testing.T) {
	testkind.Embedded(t, "it restarts a server several times")
	t.Parallel()
	b := newBinding(t)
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

func TestReportShowsAnEarlyFaultAmongManyOthers(t *testing.T) {
	testkind.Embedded(t, "the servers do not matter")
	t.Parallel()
	b := newBinding(t)
	defer b.end()
	b.call(0, `"op":"up"`)
	conn := b.dial(b.call(0, `"op":"open","ensemble":1`).Connect)
	defer conn.Close()
	b.call(0, `"op":"fault","scope":1,"rule":"error NoAuth exists at 2"`)
	b.call(0, `"op":"fault","scope":1,"rule":"error NoNode exists"`)
	for i := 1; i <= 100; i++ {
		if _, _, err := conn.Exists(t.Context(), fmt.Sprint("/n", i)); errors.Is(err, ops.ErrNoAuth) != (i == 2) {
			t.Errorf("request %d: %v", i, err)
		}
	}
	if report := b.call(0, `"op":"verdict","scope":1`).Report; !strings.Contains(report, "exists /n2  (match 2") {
		t.Errorf("the report lacks the faulted request:\n%s", report)
	}
}

func TestServersSyncOnlyOnRequest(t *testing.T) {
	testkind.Embedded(t, "it reads their fsync counter")
	t.Parallel()
	b := newBinding(t)
	defer b.end()
	b.call(64, `"op":"up","fsync":"yes"`)
	for _, fsync := range []string{"null", "true"} {
		server := b.call(0, `"op":"up","fsync":%s`, fsync).Servers[0].(string)
		b.dial(server).Close()
		metrics, err := wiretest.Word(server, "mntr")
		if synced := regexp.MustCompile(`zk_cnt_fsynctime\s+[1-9]`).MatchString(metrics); err != nil || synced != (fsync == "true") {
			t.Errorf("fsync %s: synced is %v: %v", fsync, synced, err)
		}
	}
}
