package mirror

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
)

// fileMode returns the permissions of a file that replaces old, which may be nil.
func (o Options) fileMode(old fs.FileInfo) fs.FileMode {
	switch {
	case o.Mode != 0:
		return o.Mode.Perm()
	case old != nil && old.Mode().IsRegular():
		return old.Mode().Perm()
	}
	return 0o600
}

// dirMode returns the permissions for directories: full access for the owner, and search permission for
// anyone who may read the files.
func (o Options) dirMode() fs.FileMode { return 0o700 | o.Mode.Perm() | (o.Mode&0o044)>>2 }

// setDirMode applies Options.Mode to a directory. It preserves the setgid bit, which determines the group of
// new files.
func (m *Mirror) setDirMode(name string) error {
	if m.opts.Mode == 0 {
		return nil
	}
	info, err := m.files.Lstat(name)
	if err != nil || info.Mode().Perm() == m.opts.dirMode() {
		return err
	}
	return m.files.Chmod(name, m.opts.dirMode()|info.Mode()&fs.ModeSetgid)
}

// makeDirs creates dir and its missing parents. If Options.Mode is set, the new directories get dirMode
// regardless of the umask, so that users who may read the files can also reach them.
func (o Options) makeDirs(dir string) error {
	dir = filepath.Clean(dir)
	if _, err := os.Stat(dir); o.Mode == 0 || !errors.Is(err, fs.ErrNotExist) || dir == filepath.Dir(dir) {
		return os.MkdirAll(dir, o.dirMode())
	}

	if err := o.makeDirs(filepath.Dir(dir)); err != nil {
		return err
	}
	if err := os.MkdirAll(dir, o.dirMode()); err != nil {
		return err
	}

	info, err := os.Stat(dir)
	if err != nil {
		return err
	}
	return os.Chmod(dir, o.dirMode()|info.Mode()&fs.ModeSetgid)
}
