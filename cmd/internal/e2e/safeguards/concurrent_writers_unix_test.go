//go:build linux || darwin

package safeguards_test

import (
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest/faultproxy"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

// writeRace is a command line that races with another client for one znode of mutationFixture.
type writeRace struct {
	setup  []string
	line   string
	path   string
	acl    bool // the other client changes the ACL instead of the value
	status int
	saved  bool // the command overwrites the other client's value, and undo restores that value
}

const withLogin = " --auth digest:@~/login"

var writeRaces = []writeRace{
	{line: "rm /app/a", path: "/app/a", saved: true},
	{line: "rm /app/a", path: "/app/a", saved: true, setup: []string{"create /app/a/" + recipelayout.Placeholder}},
	{line: "rm -r /app", path: "/app/a", saved: true},
	{line: "set /app/a mine", path: "/app/a", saved: true},
	{line: "txn ~/txn", path: "/app/a", saved: true},
	{line: "txn ~/txn", path: "/app/b/c", saved: true},

	{line: "update /app/a --field .n=2", path: "/app/a"},
	{line: "acl add /app/a ip:10.0.0.1:r", path: "/app/a", acl: true},
	{line: "cp /ids /new", path: "/new", setup: []string{"create /ids", "touch /ids"}}, // the copy's version is raised

	{line: "find /app --name a --delete", path: "/app/a", status: 65},
	{line: "edit /app/b/c", path: "/app/b/c", status: 65},
	{line: "import ~/b.yaml /app/a --overwrite", path: "/app/a", status: 65},
	{line: "apply ~/b.yaml /app --prune", path: "/app/a", status: 65},
	{line: "cp /app/a /app/b/c --overwrite", path: "/app/b/c", status: 65},
	{line: "cp /app/b /app/a --overwrite" + withLogin, path: "/app/a", acl: true, status: 65, setup: []string{"acl set /app/b world:anyone:ra"}},
	{line: "mv /app /new", path: "/app/a", status: 65},
	{line: "mv /app two:/new", path: "/app/a", status: 65},
	{line: "mv /app @~/out.yaml", path: "/app/a", status: 65},

	{line: "undo", path: "/app/a", status: 65, setup: []string{"txn ~/txn"}},
	{line: "undo", path: "/new/a", status: 65, setup: []string{"cp /app /new"}},
	{line: "undo", path: "/app/a", acl: true, status: 65, setup: []string{"acl add /app/a ip:10.0.0.1:r"}},
	{line: "undo", path: "/new", acl: true, status: 65, setup: []string{"acl set /app/b world:anyone:ra", "cp /app/b /new" + withLogin}},
}

// Another client changes a znode while zooctl's own write is on its way to the server. All of zooctl's reads are over
// by then, so only the version in the request can protect the change. Each write to the znode gets its own run.
func TestCommandsKeepChangeMadeJustBeforeTheirWrite(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 1)
	for _, race := range writeRaces {
		t.Run(strings.Fields(race.line)[0], func(t *testing.T) {
			n := 1
			for race.run(mutationFixture(t, servers), n) {
				n++
			}
			assert.NotEqual(t, 1, n, "%q sent no write to %s, want at least one", race.line, race.path)
		})
	}
}

// run lets the other client overtake the command's nth write to the znode. It reports whether there was such a write.
func (w writeRace) run(o *operator, n int) bool {
	const theirs = "10.9.9.9"
	t, path := o.t, "/one"+w.path
	var writesLeft atomic.Int64
	o.addProxiedContext(func(r faultproxy.Request) faultproxy.Fate {
		if !w.conflictsWith(r, o.other.Absolute(path)) || writesLeft.Add(-1) != 0 {
			return faultproxy.Fate{}
		}

		var err error
		if w.acl {
			_, err = o.other.SetACL(t.Context(), path, append(wire.WorldACL(), wire.ACL{Scheme: "ip", ID: theirs, Perms: wire.PermRead}), ops.Any)
		} else {
			_, err = o.other.Set(t.Context(), path, fmt.Appendf(nil, `{"n":1,"host":%q}`, theirs), ops.Any)
		}
		assert.NoError(t, err, "the other client's write to %s", w.path)
		return faultproxy.Fate{}
	})

	o.writeFile("login", "user:password")
	for _, line := range w.setup {
		o.mustRun(line + " --context proxied")
	}

	writesLeft.Store(int64(n))
	d := &dialog{answer: "y"}
	status := o.run(w.line+" --context proxied --yes", d)
	if writesLeft.Load() > 0 {
		assert.Zero(t, status, "exit code of %q without a conflict:\n%s", w.line, &d.output)
		return false
	}

	assert.Equal(t, w.status, status, "exit code of %q with a conflict at write %d:\n%s", w.line, n, &d.output)
	if w.saved {
		o.mustRun("undo --context proxied")
	}
	assert.Contains(t, fmt.Sprint(o.snapshot()[path]), theirs, "%q lost the change that preceded its write %d to %s", w.line, n, w.path)
	return true
}

// conflictsWith reports whether r would overwrite the other client's change to the znode at path.
func (w writeRace) conflictsWith(r faultproxy.Request, path string) bool {
	if w.acl {
		return r.Op == wire.OpSetACL && r.Path == path
	}
	overwrites := func(op wire.MultiOp) bool {
		return op.Path == path && (op.Op == wire.OpSetData || op.Op == wire.OpDelete)
	}
	return overwrites(wire.MultiOp{Op: r.Op, Path: r.Path}) || slices.ContainsFunc(r.Ops, overwrites)
}
