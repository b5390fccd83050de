package ops_test

import (
	"slices"
	"testing"

	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire"
	"github.com/zooctl/zooctl/ops/wire/wiretest"
)

// byAddress is a closed ACL that needs no identity.
var byAddress = []wire.ACL{{Perms: wire.PermAll, Scheme: "ip", ID: "127.0.0.0/8"}}

func createWithACL(t *testing.T, r *ops.Recipe, path string, opts ops.CreateOptions, want []wire.ACL) {
	t.Helper()
	path, err := r.Create(t.Context(), path, nil, opts)
	if err != nil {
		t.Fatal(err)
	}
	if got, _, err := r.ACL(t.Context(), path); err != nil || !slices.Equal(got, want) {
		t.Errorf("%s has the ACL %v, want %v: %v", path, got, want, err)
	}
}

func TestRunningRecipeFollowsAChangeOfItsACL(t *testing.T) {
	t.Parallel()
	c := clustertest.Dial(t, clustertest.Start(t, 1))
	r := c.Recipe("/q").Beside("/q.done")
	createWithACL(t, r, "/q/items/a", ops.CreateOptions{Parents: true}, wire.WorldACL())
	if _, err := c.SetACL(t.Context(), "/q", byAddress, ops.Any); err != nil {
		t.Fatal(err)
	}
	createWithACL(t, r, "/q/items/b-", ops.CreateOptions{Sequential: true}, byAddress)
	createWithACL(t, r, "/q.done", ops.CreateOptions{}, byAddress)
	createWithACL(t, r, "/q/explicit", ops.CreateOptions{ACL: wire.WorldACL()}, wire.WorldACL())
	createWithACL(t, r, "/quite-another", ops.CreateOptions{}, wire.WorldACL())
}

func TestLockWithoutIdentityDoesNotWaitForTheACL(t *testing.T) {
	t.Parallel()
	p := wiretest.NewProxy(t, clustertest.First(clustertest.Start(t, 1)))
	c := clustertest.Dial(t, p.Addr)
	createWithACL(t, c.Recipe("/l"), "/l", ops.CreateOptions{ACL: byAddress}, byAddress)
	p.Counts()
	p.Hold()
	done := make(chan error, 1)
	go func() {
		_, err := c.Recipe("/l").Create(t.Context(), "/l/n-", nil, ops.CreateOptions{Ephemeral: true, Sequential: true})
		done <- err
	}()
	clustertest.Until(t, "the create is sent before any reply", func() bool { return p.Peek()[wire.OpCreate] == 1 })
	p.Release()
	if err := <-done; err != nil {
		t.Fatal(err)
	}
	if got, _, err := c.ACL(t.Context(), "/l/n-0000000000"); err != nil || !slices.Equal(got, byAddress) {
		t.Errorf("the znode has the ACL %v: %v", got, err)
	}
}

func TestClosedContainerBelowAnOpenParentIsPersistent(t *testing.T) {
	t.Parallel()
	p := wiretest.NewProxy(t, clustertest.First(clustertest.Start(t, 1)))
	c, err := ops.Dial(t.Context(), ops.Config{Servers: []string{p.Addr}, ConnectTimeout: clustertest.Patience, DefaultACL: byAddress})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = c.Close() }()
	r := c.Recipe("/locks/l")
	createWithACL(t, r, "/locks", ops.CreateOptions{Container: true}, byAddress)
	if sent := p.Counts(); sent[wire.OpCreate] != 1 {
		t.Errorf("below the open root: %v, want a persistent znode", sent)
	}
	createWithACL(t, r, "/locks/l", ops.CreateOptions{Container: true}, byAddress)
	if sent := p.Counts(); sent[wire.OpCreateContainer] != 1 {
		t.Errorf("below a closed parent: %v, want a container", sent)
	}
}

func TestRecipeWarnsOfAnACLThatItMayNotRead(t *testing.T) {
	t.Parallel()
	server := clustertest.First(clustertest.Start(t, 1))
	var warnings []string
	warn := func(line string) { warnings = append(warnings, line) }
	c, err := ops.Dial(t.Context(), ops.Config{Servers: []string{server}, ConnectTimeout: clustertest.Patience, OnMessage: warn})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = c.Close() }()
	if _, err := c.Create(t.Context(), "/drop", nil, ops.CreateOptions{ACL: []wire.ACL{{Perms: wire.PermCreate | wire.PermDelete, Scheme: "world", ID: "anyone"}}}); err != nil {
		t.Fatal(err)
	}
	createWithACL(t, c.Recipe("/drop"), "/drop/a", ops.CreateOptions{Ephemeral: true}, wire.WorldACL())
	if len(warnings) != 1 {
		t.Errorf("warnings: %q, want one", warnings)
	}
	// The next test on a shared ensemble could not list it.
	if _, err := c.Multi(t.Context(), []wire.MultiOp{ops.DeleteOp("/drop/a", ops.Any), ops.DeleteOp("/drop", ops.Any)}); err != nil {
		t.Error(err)
	}
}
