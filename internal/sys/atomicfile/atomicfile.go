// Package atomicfile replaces files in one step: a reader sees the old content or the new, never a
// part. New files have mode 0600, since they may hold secrets.
package atomicfile

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"syscall"
)

// Write replaces a file by one that holds data, as [Replace] does.
func Write(name string, data []byte) error { return Replace(name, writing(data)) }

// WriteNoFollow is [Write], but replaces a symbolic link itself. It is for files that root may
// write in another user's folder.
func WriteNoFollow(name string, data []byte) error { return replace(name, writing(data)) }

func writing(data []byte) func(*os.File) error {
	return func(f *os.File) error {
		_, err := f.Write(data)
		return err
	}
}

// Replace replaces a file by the output of write, and syncs it. If write fails, the old file stays.
// If name is a symbolic link to a file, the link stays and its target is replaced.
func Replace(name string, write func(*os.File) error) error {
	if target, err := filepath.EvalSymlinks(name); err == nil {
		name = target
	}
	return replace(name, write)
}

func replace(name string, write func(*os.File) error) error {
	dir := filepath.Dir(name)
	f, err := os.CreateTemp(dir, ".zooctl-*.tmp") // not made from name, which may have the greatest length
	if err != nil {
		return err
	}
	if err := commit(f, name, write); err != nil {
		return err
	}
	err = SyncDir(dir)
	if errors.Is(err, fs.ErrPermission) || errors.Is(err, syscall.EINVAL) || errors.Is(err, errors.ErrUnsupported) {
		return nil // users also write to drop folders and network shares, which cannot be synced
	}
	return err
}

// ReplaceOwned is [Replace] for a server's data, which has only one writer. The temporary file is
// always name.tmp, so crashes do not pile up files. A directory that cannot be synced is an error.
func ReplaceOwned(name string, write func(*os.File) error) error {
	f, err := os.OpenFile(name+".tmp", os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	if err := commit(f, name, write); err != nil {
		return err
	}
	return SyncDir(filepath.Dir(name))
}

// commit fills the temporary file f and renames it. After a failure f is gone.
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

// WriteUnsynced replaces a file below root by way of the file temp. It is for copies that are made
// again after a crash, where a sync for each of many files would take too long.
func WriteUnsynced(root *os.Root, name, temp string, data []byte) error {
	return WriteUnsyncedAs(root, name, temp, data, 0o600)
}

// WriteUnsyncedAs is [WriteUnsynced] with other permissions, whatever the umask is.
func WriteUnsyncedAs(root *os.Root, name, temp string, data []byte, mode fs.FileMode) error {
	err := root.WriteFile(temp, data, 0o600)
	if err == nil && mode != 0o600 {
		err = root.Chmod(temp, mode)
	}
	if err == nil {
		err = WhenClosed(func() error { return root.Rename(temp, name) })
	}
	if err != nil {
		_ = root.Remove(temp) // the first error is the useful one
	}
	return err
}

// SyncDir writes the names in a directory through to the disk.
func SyncDir(dir string) error {
	if runtime.GOOS == "windows" {
		return nil // it has no such call, and keeps names with the file
	}
	d, err := os.Open(dir)
	if err != nil {
		return err
	}
	return errors.Join(d.Sync(), d.Close())
}
