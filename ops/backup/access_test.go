package backup_test

import (
	"bytes"
	"errors"
	"testing"

	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/backup"
	"github.com/zooctl/zooctl/ops/wire"
)

// restrictions are trees whose new ACL forbids another step of the same apply. /r and /r/old exist before.
var restrictions = map[string][]string{
	"write":  {"{path: /r, data: new, acl: ['world:anyone:cdra']}", "path: /r/old"},
	"create": {"{path: /r, acl: ['world:anyone:drwa']}", "path: /r/new", "path: /r/old"},
	"delete": {"{path: /r, acl: ['world:anyone:crwa']}"},
}

func TestNewACLDoesNotStopItsOwnApply(t *testing.T) {
	for name, records := range restrictions {
		t.Run(name, func(t *testing.T) {
			_, c := startFor(t, alice)
			create(t, c, "/r", "")
			create(t, c, "/r/old", "")
			defer c.SetACL(t.Context(), "/r", wire.WorldACL(), ops.Any) // for the cleanup
			tree := treeOf(t, records...)
			if _, err := backup.Apply(t.Context(), c, tree, exact); err != nil {
				t.Fatal(err)
			}
			mustBeLike(t, c, tree)
		})
	}
}

func TestApplyThatWouldLockItselfOutChangesNothing(t *testing.T) {
	for name, records := range restrictions {
		t.Run(name, func(t *testing.T) {
			servers, c := startFor(t, alice)
			create(t, c, "/r", "")
			create(t, c, "/r/old", "")
			before := export(t, c, "/r", backup.ExportOptions{})
			if _, err := backup.Apply(t.Context(), dial(t, servers), treeOf(t, records...), exact); !errors.Is(err, backup.ErrLockedOut) {
				t.Errorf("without an identity: %v", err)
			}
			if after := export(t, c, "/r", backup.ExportOptions{}); !bytes.Equal(after, before) {
				t.Errorf("the znodes have changed:\n%s", after)
			}
		})
	}
}

func TestFileWithoutACLsOpensNoZnode(t *testing.T) {
	_, c := startFor(t, alice)
	create(t, c, "/r", "secret", c.Identities()...)
	want := export(t, c, "/r", backup.ExportOptions{})
	for name, format := range formats {
		file, err := backup.OpenFile(bytes.NewReader(export(t, c, "/r", backup.ExportOptions{Format: format, NoACL: true})))
		if err != nil {
			t.Fatal(err)
		}
		if _, err := c.Set(t.Context(), "/r", []byte("other"), ops.Any); err != nil {
			t.Fatal(err)
		}
		if _, err := backup.Apply(t.Context(), c, file, exact); err != nil {
			t.Fatal(err)
		}
		if got := export(t, c, "/r", backup.ExportOptions{}); !bytes.Equal(got, want) {
			t.Fatalf("%s: got\n%swant\n%s", name, got, want)
		}
		mustBeLike(t, c, file)
	}
}

func TestApplyThatStoppedBetweenACLAndDataLeavesNoIdentity(t *testing.T) {
	_, c := startFor(t, alice)
	final := []wire.ACL{{Perms: wire.PermRead, Scheme: "world", ID: "anyone"}}
	create(t, c, "/r", "old", backup.Temporary(c.Identities(), final)...)
	tree := treeOf(t, "{path: /r, data: new, acl: ['world:anyone:r']}")
	if _, err := backup.Apply(t.Context(), c, tree, exact); err != nil {
		t.Fatal(err)
	}
	mustBeLike(t, c, tree)
}
