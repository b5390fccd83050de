package userdir

import (
	"errors"
	"os"
	"path/filepath"
	"strconv"
)

// ReturnToSudoUser keeps 'sudo -E' from leaving a file of root in the invoking user's directory. Call it before
// you write the file, and call the result afterwards. The result gives that user the file and the directories
// that were created for it. It does nothing unless the user owns the nearest existing directory.
func ReturnToSudoUser(file string) func() {
	uid, errUID := strconv.Atoi(os.Getenv("SUDO_UID"))
	gid, errGID := strconv.Atoi(os.Getenv("SUDO_GID"))
	if errUID != nil || errGID != nil || os.Geteuid() != 0 {
		return func() {}
	}

	// Open the nearest existing directory, and keep name relative to it.
	dir, name := filepath.Dir(file), filepath.Base(file)
	root, err := os.OpenRoot(dir) // symbolic links cannot lead out of a Root
	for errors.Is(err, os.ErrNotExist) && dir != filepath.Dir(dir) {
		dir, name = filepath.Dir(dir), filepath.Join(filepath.Base(dir), name)
		root, err = os.OpenRoot(dir)
	}
	if err != nil {
		return func() {}
	}

	return func() {
		defer func() { _ = root.Close() }()

		info, err := root.Stat(".")
		if err != nil {
			return
		}
		if owner, known := Owner(info); !known || owner != uid {
			return
		}

		for ; name != "."; name = filepath.Dir(name) {
			_ = root.Lchown(name, uid, gid) // the write may have failed
		}
	}
}
