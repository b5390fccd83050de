package backup_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/backup"
)

// importRecord imports an export with one znode. header and record are further JSON fields, each after a comma. It
// first checks that a dry run of [backup.Apply] rejects the same files.
func importRecord(t *testing.T, c *ops.Conn, path, header, record string, o backup.ImportOptions) error {
	file := fmt.Sprintf(`{"format":"zooctl-export/1","root":%[1]q%[2]s} {"path":%[1]q%[3]s} {"end":1}`, path, header, record)
	dryRun := o
	dryRun.DryRun = true
	_, predicted := backup.Apply(t.Context(), c, must.Get(backup.OpenFile(strings.NewReader(file)))(t), dryRun)

	_, err := backup.Import(t.Context(), c, strings.NewReader(file), o)
	if !errors.Is(err, backup.ErrCounters) { // that error comes after the writes
		assert.Equal(t, fmt.Sprint(err), fmt.Sprint(predicted), "error of Apply for %s", file)
	}
	return err
}

func TestImportOfChrootNeedsDestination(t *testing.T) {
	_, c := startWithAuth(t, alice)
	const chroot = `,"chroot":"/tenant"`

	assert.ErrorIs(t, importRecord(t, c, "/app", chroot, "", backup.ImportOptions{}), ops.ErrBadArguments, "Import without a path")
	_, err := c.Stat(t.Context(), "/app")
	assert.ErrorIs(t, err, ops.ErrNoNode, "Stat /app after the refusal")

	assert.NoError(t, importRecord(t, c, "/app", chroot, "", backup.ImportOptions{Path: "/app"}), "Import with a path")
}

func TestImportFailsIfNewZnodeLosesItsCounter(t *testing.T) {
	_, c := startWithAuth(t, alice)
	const costly = `,"sequence":2000000`

	assert.ErrorIs(t, importRecord(t, c, "/ids", "", costly, backup.ImportOptions{}), backup.ErrCounters, "Import of a new znode")
	assert.NoError(t, importRecord(t, c, "/ids", "", costly, backup.ImportOptions{}), "Import of an existing znode")
	assert.NoError(t, importRecord(t, c, "/lock", "", costly, backup.ImportOptions{MaxAdvance: -1}), "Import without counters")
	assert.NoError(t, importRecord(t, c, "/few", "", `,"sequence":20`, backup.ImportOptions{}), "Import of a small counter")
	assert.NoError(t, importRecord(t, c, "/seed", "", costly, backup.ImportOptions{SkipCostlyCounters: true}), "Import with SkipCostlyCounters")
	assert.ErrorIs(t, importRecord(t, c, "/ids", "", costly, backup.ImportOptions{RequireCounters: true}), backup.ErrCounters, "Import with RequireCounters")
}

func TestImportDoesNotRestoreOldPassword(t *testing.T) {
	servers, c := startWithAuth(t, alice)
	renewed := dial(t, servers, ops.Auth{Scheme: "digest", Data: []byte("alice:new")})
	old := "digest:" + c.Identities()[0].ID + ":cdrwa"

	err := importRecord(t, renewed, "/private", "", fmt.Sprintf(`,"acl":[%q]`, old), backup.ImportOptions{})
	assert.ErrorIs(t, err, backup.ErrLockedOut, "Import with the new password")
	_, exists, _ := c.Exists(t.Context(), "/private")
	assert.False(t, exists, "/private exists after the refusal")

	err = importRecord(t, renewed, "/private", "", fmt.Sprintf(`,"acl":[%q,"ip:192.0.2.1:cdrwa"]`, old), backup.ImportOptions{})
	assert.ErrorIs(t, err, backup.ErrLockedOut, "Import of an ACL that also has another client's address")
	err = importRecord(t, renewed, "/allowed", "", fmt.Sprintf(`,"acl":[%q]`, old), backup.ImportOptions{AllowLockout: true})
	assert.NoError(t, err, "Import with AllowLockout")

	err = importRecord(t, renewed, "/shared", "", fmt.Sprintf(`,"acl":[%q,"world:anyone:ra"]`, old), backup.ImportOptions{})
	assert.NoError(t, err, "Import of an ACL that still grants the session a")
	err = importRecord(t, dial(t, servers, bob), "/other", "", fmt.Sprintf(`,"acl":[%q]`, old), backup.ImportOptions{})
	assert.NoError(t, err, "Import for another user")
}

// Undo recreates a subtree from such a tree.
func TestOwnTreeMayHaveOldPassword(t *testing.T) {
	servers, c := startWithAuth(t, alice)
	renewed := dial(t, servers, ops.Auth{Scheme: "digest", Data: []byte("alice:new")})
	tree := oneZnode{Path: "/private", ACL: c.Identities()}

	_, err := backup.Apply(t.Context(), renewed, tree, backup.ImportOptions{Path: "/copy"})
	assert.ErrorIs(t, err, backup.ErrLockedOut, "Apply with a destination")

	must.Get(backup.Apply(t.Context(), renewed, tree, backup.ImportOptions{}))(t)
	assert.Equal(t, c.Identities(), aclOf(t, c, "/private"), "ACL after Apply without a destination")
}
