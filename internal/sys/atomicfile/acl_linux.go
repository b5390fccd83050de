package atomicfile

import (
	"os"

	"golang.org/x/sys/unix"
)

const aclAttribute = "system.posix_acl_access"

// copyACL gives temp the POSIX ACL of name, if this process can. The group bits of a file with an ACL are the
// ACL's mask, so copying only the mode would grant those permissions to the owning group.
func copyACL(root *os.Root, name, temp string) {
	from, err := root.Open(name)
	if err != nil {
		return
	}
	defer from.Close()

	acl := make([]byte, 4096) // about 500 entries
	size, err := unix.Fgetxattr(int(from.Fd()), aclAttribute, acl)
	if err != nil {
		return
	}

	if to, err := root.Open(temp); err == nil {
		defer to.Close()
		_ = unix.Fsetxattr(int(to.Fd()), aclAttribute, acl[:size], 0) // the file must still be replaced
	}
}
