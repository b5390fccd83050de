// Package atomicfile replaces files atomically: a reader sees either the old or the new content. New files
// have mode 0600, since they may hold secrets.
package atomicfile

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"syscall"
)

// Write atomically replaces the named file's content with data. See [Replace].
func Write(name string, data []byte) error { return Replace(name, writeBytesFunc(data)) }

// WriteNoFollow is like [Write], but replaces a symbolic link instead of its target. It is for files that
// root may write in another user's directory.
func WriteNoFollow(name string, data []byte) error { return replace(name, writeBytesFunc(data)) }

func writeBytesFunc(data []byte) func(*os.File) error {
	return func(f *os.File) error {
		_, err := f.Write(data)
		return err
	}
}

// Replace calls write to fill a temporary file, syncs that file, and renames it to name. If write fails, the
// old file is unchanged. If name is a symbolic link to a file, the link's target is replaced. If that
// target is missing, Replace fails: it may be on a volume that is not mounted.
func Replace(name string, write func(*os.File) error) error {
	if target, err := filepath.EvalSymlinks(name); err == nil {
		return replace(target, write)
	}

	if target, err := os.Readlink(name); err == nil {
		reason := fmt.Errorf("it is a symbolic link to %s, which cannot be found; create that file, or remove the link", target)
		return &fs.PathError{Op: "write", Path: name, Err: reason}
	}
	return replace(name, write)
}

func replace(name string, write func(*os.File) error) error {
	dir := filepath.Dir(name)
	f, err := os.CreateTemp(dir, ".zooctl-*.tmp") // not derived from name, which may already have the maximum length
	if err != nil {
		return err
	}
	if err := commit(f, name, write); err != nil {
		return err
	}

	err = SyncDir(dir)
	if errors.Is(err, fs.ErrPermission) || errors.Is(err, syscall.EINVAL) || errors.Is(err, errors.ErrUnsupported) {
		return nil // write-only directories and network shares cannot be synced
	}
	return err
}

// ReplaceSingleWriter is like [Replace] for a file that has only one writer, such as a server's data. The
// temporary file is always name.tmp, so repeated crashes leave at most one such file. Unlike Replace, it does
// not follow a symbolic link at name, and it fails if the directory cannot be synced.
func ReplaceSingleWriter(name string, write func(*os.File) error) error {
	f, err := os.OpenFile(name+".tmp", os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	if err := commit(f, name, write); err != nil {
		return err
	}
	return SyncDir(filepath.Dir(name))
}

// commit fills the temporary file f and renames it. On failure it removes f.
func commit(f *os.File, name string, write func(*os.File) error) error {
	err := write(f)
	if err == nil {
		err = f.Sync()
	}
	if closeErr := f.Close(); err == nil {
		err = closeErr
	}

	if err == nil {
		err = Rename(f.Name(), name)
	}
	if err != nil {
		_ = os.Remove(f.Name()) // the first error is the useful one
	}
	return err
}

// WriteUnsynced replaces a file below root through the temporary file temp, without fsync. It is for large
// numbers of files that are recreated after a crash, where syncing each would be too slow. The file keeps its
// owner and group if this process is permitted to set them.
func WriteUnsynced(root *os.Root, name, temp string, data []byte) error {
	return WriteUnsyncedMode(root, name, temp, data, 0o600)
}

// WriteUnsyncedMode is like [WriteUnsynced], but sets the given mode regardless of the umask.
func WriteUnsyncedMode(root *os.Root, name, temp string, data []byte, mode fs.FileMode) error {
	err := root.WriteFile(temp, data, 0o600)
	if err == nil {
		err = setAccess(root, name, temp, mode)
	}
	if err == nil {
		err = RetryIfInUse(func() error { return root.Rename(temp, name) })
	}
	if err != nil {
		_ = root.Remove(temp) // the first error is the useful one
	}
	return err
}

// setAccess gives temp the mode, and the owner, group and ACL of the file that it will replace. The group is set
// first, so that the mode never applies to the wrong group. The owner is set last, because this process may
// not be able to change the file afterwards.
func setAccess(root *os.Root, name, temp string, mode fs.FileMode) error {
	if uid, gid, ok := ownerOf(root, name); ok {
		_ = root.Lchown(temp, -1, gid) // an unprivileged process must still replace the file
		if mode&0o070 != 0 {           // otherwise the mask disables the ACL
			copyACL(root, name, temp)
		}
		defer func() { _ = root.Lchown(temp, uid, -1) }()
	}
	if mode == 0o600 {
		return nil
	}
	return root.Chmod(temp, mode)
}

// SyncDir flushes a directory's entries to disk.
func SyncDir(dir string) error {
	if runtime.GOOS == "windows" {
		return nil // Windows cannot sync a directory
	}
	d, err := os.Open(dir)
	if err != nil {
		return err
	}
	return errors.Join(d.Sync(), d.Close())
}
