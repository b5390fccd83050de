package mirror

import (
	"io/fs"
	"os"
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

func (o Options) dirMode() fs.FileMode { return 0o700 | o.Mode.Perm() | (o.Mode&0o044)>>2 }

// setDirMode applies Options.Mode to a directory. Its setgid bit stays, since that chooses the group of new files.
func (m *Mirror) setDirMode(parent *os.Root, name string) error {
	if m.opts.Mode == 0 {
		return nil
	}
	info, err := parent.Stat(name)
	if err != nil || info.Mode().Perm() == m.opts.dirMode() {
		return err
	}
	return parent.Chmod(name, m.opts.dirMode()|info.Mode()&fs.ModeSetgid)
}
