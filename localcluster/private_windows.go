package localcluster

import (
	"errors"
	"fmt"
	"io/fs"

	"golang.org/x/sys/windows"
)

// makePrivate restricts access to a directory and its files to this user, SYSTEM and administrators. The
// directory would otherwise inherit the permissions of its parent, which may be shared.
func makePrivate(dir string) error {
	me, err := windows.GetCurrentProcessToken().GetTokenUser()
	if err != nil {
		return err
	}
	rights, err := windows.SecurityDescriptorFromString("D:P(A;OICI;FA;;;" + me.User.Sid.String() + ")(A;OICI;FA;;;SY)(A;OICI;FA;;;BA)")
	if err != nil {
		return err
	}

	list, _, err := rights.DACL()
	if err == nil {
		err = windows.SetNamedSecurityInfo(dir, windows.SE_FILE_OBJECT, windows.DACL_SECURITY_INFORMATION|windows.PROTECTED_DACL_SECURITY_INFORMATION, nil, nil, list, nil)
	}
	if err != nil {
		return fmt.Errorf("%w: cannot restrict %s to the current user: %w", ErrNoFolder, dir, err)
	}
	return nil
}

// checkWindowsOwner returns an error unless path is missing or is owned by this user, SYSTEM or the
// administrators.
func checkWindowsOwner(path string) error {
	me, err := windows.GetCurrentProcessToken().GetTokenUser()
	if err != nil {
		return err
	}

	info, err := windows.GetNamedSecurityInfo(path, windows.SE_FILE_OBJECT, windows.OWNER_SECURITY_INFORMATION)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return &fs.PathError{Op: "read the owner of", Path: path, Err: err}
	}

	owner, _, err := info.Owner()
	if err != nil || (owner != nil && (owner.Equals(me.User.Sid) || owner.IsWellKnown(windows.WinLocalSystemSid) || owner.IsWellKnown(windows.WinBuiltinAdministratorsSid))) {
		return err
	}
	return fmt.Errorf("%w: %s belongs to another account; set XDG_STATE_HOME to a directory that you own", ErrUntrusted, path)
}
