package backup_test

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/backup"
)

// restrictions holds backups in which the ACL of /r denies a permission that the import itself needs. Each key names
// the denied permission. The tests create /r and /r/old before importing.
var restrictions = map[string][]string{
	"write":  {"{path: /r, data: new, acl: ['world:anyone:cdra']}", "path: /r/old"},
	"create": {"{path: /r, acl: ['world:anyone:drwa']}", "path: /r/new", "path: /r/old"},
	"delete": {"{path: /r, acl: ['world:anyone:crwa']}"},
}

// The import must succeed even if a restored ACL denies a permission that the import itself needs.
func TestImportRestoresBackupWithRestrictiveACLs(t *testing.T) {
	for name, records := range restrictions {
		t.Run(name, func(t *testing.T) {
			_, c := startWithAuth(t, alice)
			create(t, c, "/r", "")
			create(t, c, "/r/old", "")
			defer c.SetACL(t.Context(), "/r", wire.WorldACL(), ops.Any) // restore the open ACL, so that the test cleanup can delete the znodes
			tree := treeOf(t, records...)
			must.Get(backup.Apply(t.Context(), c, tree, exact))(t)
			assertMatchesTree(t, c, tree)
		})
	}
}

func TestImportChangesNothingIfNewACLWouldLockOutTheImporter(t *testing.T) {
	for name, records := range restrictions {
		t.Run(name, func(t *testing.T) {
			servers, c := startWithAuth(t, alice)
			create(t, c, "/r", "")
			create(t, c, "/r/old", "")
			before := export(t, c, "/r", backup.ExportOptions{})
			_, err := backup.Apply(t.Context(), dial(t, servers), treeOf(t, records...), exact)
			assert.ErrorIs(t, err, backup.ErrLockedOut, "Apply without an identity")
			assert.Equal(t, string(before), string(export(t, c, "/r", backup.ExportOptions{})), "export /r")
		})
	}
}

func TestImportOfBackupWithoutACLsKeepsExistingACLs(t *testing.T) {
	_, c := startWithAuth(t, alice)
	create(t, c, "/r", "secret", c.Identities()...)
	want := export(t, c, "/r", backup.ExportOptions{})
	for name, format := range formats {
		file, err := backup.OpenFile(bytes.NewReader(export(t, c, "/r", backup.ExportOptions{Format: format, NoACL: true})))
		require.NoError(t, err)
		must.Get(c.Set(t.Context(), "/r", []byte("other"), ops.Any))(t)
		must.Get(backup.Apply(t.Context(), c, file, exact))(t)
		require.Equal(t, string(want), string(export(t, c, "/r", backup.ExportOptions{})), "export /r, %s", name)
		assertMatchesTree(t, c, file)
	}
}

func TestResumingAnInterruptedImportSetsTheACLFromTheBackup(t *testing.T) {
	_, c := startWithAuth(t, alice)
	final := []wire.ACL{{Perms: wire.PermRead, Scheme: "world", ID: "anyone"}}
	create(t, c, "/r", "old", backup.Temporary(c.Identities(), final)...)
	tree := treeOf(t, "{path: /r, data: new, acl: ['world:anyone:r']}")
	must.Get(backup.Apply(t.Context(), c, tree, exact))(t)
	assertMatchesTree(t, c, tree)
}
