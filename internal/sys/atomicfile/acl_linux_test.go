package atomicfile

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"
)

func TestReplacedFileKeepsPOSIXACL(t *testing.T) {
	const acl = "\x02\x00\x00\x00" + // format version
		"\x01\x00\x06\x00\xff\xff\xff\xff" + // user::rw
		"\x02\x00\x04\x00\x00\x00\x00\x00" + // user:root:r
		"\x04\x00\x00\x00\xff\xff\xff\xff" + // group::
		"\x10\x00\x04\x00\xff\xff\xff\xff" + // mask::r
		"\x20\x00\x00\x00\xff\xff\xff\xff" // other::

	root, err := os.OpenRoot(t.TempDir())
	require.NoError(t, err)
	defer root.Close()
	require.NoError(t, root.WriteFile("file", nil, 0o600))
	name := filepath.Join(root.Name(), "file")
	if err = unix.Setxattr(name, aclAttribute, []byte(acl), 0); errors.Is(err, errors.ErrUnsupported) {
		t.Skip("the file system has no POSIX ACLs")
	}
	require.NoError(t, err, "setting the ACL")

	require.NoError(t, WriteUnsyncedMode(root, "file", "temp", []byte("new"), 0o640))
	got := make([]byte, len(acl))
	_, err = unix.Getxattr(name, aclAttribute, got)
	require.NoError(t, err, "reading the ACL of the replaced file")
	require.Equal(t, acl, string(got), "ACL of the replaced file")
}
