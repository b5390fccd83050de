//go:build linux || darwin

package safeguards_test

import (
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest/faultproxy"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

func TestWriteWithUnknownOutcomeCanBeUndone(t *testing.T) {
	t.Parallel()

	o := mutationFixture(t, clustertest.Start(t, 1))
	var cut atomic.Bool
	o.addProxiedContext(func(r faultproxy.Request) faultproxy.Fate {
		return faultproxy.Fate{CutReply: r.Op == wire.OpSetData && cut.Swap(false)}
	})
	before := o.snapshot()

	for _, line := range []string{"set /app/a mine", "update /app/a --field .n=2"} {
		cut.Store(true)
		o.expectExit(74, line+" --context proxied", &dialog{atPrompt: true})
		o.mustRun("undo --context proxied")
		o.requireTree(before, "the undo of "+line)
	}
}

func TestUndoOfMoveKeepsCopyIfSourceCannotBeRestored(t *testing.T) {
	t.Parallel()
	o := mutationFixture(t, clustertest.Start(t, 1))
	o.mustRun("mv /app/b two:/new")
	must.Get(o.other.SetACL(t.Context(), "/one/app", []wire.ACL{{Scheme: "world", ID: "anyone", Perms: wire.PermRead | wire.PermAdmin}}, ops.Any))(t)
	moved := o.snapshot()
	o.expectExit(77, "undo", &dialog{})
	o.requireTree(moved, "the rejected undo")
}

func TestUndoGrantsTemporaryPermissionsOnlyToAdmins(t *testing.T) {
	t.Parallel()

	o := mutationFixture(t, clustertest.Start(t, 1))
	var checked atomic.Bool
	o.addProxiedContext(func(r faultproxy.Request) faultproxy.Fate {
		if r.Op == wire.OpSetACL && r.Path == o.other.Absolute("/one/new") {
			return faultproxy.Fate{Rewrite: func(reply []byte) []byte {
				acl, _, err := o.other.ACL(t.Context(), "/one/new")
				assert.NoError(t, err, "reading the ACL that zooctl has set")
				assert.Contains(t, acl, wire.ACL{Scheme: "ip", ID: "10.0.0.1", Perms: wire.PermRead}, "the reader should gain no permissions")
				checked.Store(true)
				return reply
			}}
		}
		return faultproxy.Fate{}
	})

	o.writeFile("login", "user:password")
	o.mustRun("acl set /app/b world:anyone:ra ip:10.0.0.1:r")
	o.mustRun("cp /app/b /new --context proxied" + withLogin)

	checked.Store(false)
	o.mustRun("undo --context proxied")
	assert.True(t, checked.Load(), "whether undo set a temporary ACL")
}

func TestQuietFlagDoesNotHideThatJournalIsUnwritable(t *testing.T) {
	t.Parallel()

	o := mutationFixture(t, clustertest.Start(t, 1))
	require.NoError(t, os.RemoveAll(filepath.Join(o.home, ".local/state/zooctl/undo")))
	o.writeFile(".local/state/zooctl/undo", "not a directory")

	o.checkMentions("counter set /app/a 1 --quiet", "cannot be kept for undo", true)

	typed := &dialog{atPrompt: true}
	o.expectExit(0, "rm -r /app --quiet", typed)
	assert.Contains(t, typed.output.String(), "this cannot be undone", "output of rm -r --quiet")
}
