// Package filetree abstracts the file system that exports and mirrors write to. [Disk] writes real files, and
// [Recorder] only records the writes. A dry run executes the normal write code against a Recorder, so the two
// cannot disagree.
package filetree

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"unicode/utf16"

	"github.com/zooctl/zooctl/internal/sys/atomicfile"
)

// TempFileName is the temporary file that [Target.Replace] writes and then renames.
const TempFileName = ".zooctl-new"

// Target is a writable directory tree. Names are relative and slash-separated; "." is the root. Symbolic
// links are not followed. Mkdir and Create grant access only to the owner.
type Target interface {
	Lstat(name string) (fs.FileInfo, error)
	ReadDir(name string) ([]fs.DirEntry, error)
	// Holds reports whether name is a regular file whose content equals data.
	Holds(name string, data []byte) bool

	Mkdir(name string) error
	// Create writes a new file. It fails if name exists.
	Create(name string, data []byte) error
	// Replace writes a file atomically.
	Replace(name string, data []byte, mode fs.FileMode) error
	Chmod(name string, mode fs.FileMode) error
	Rename(from, to string) error
	// Remove deletes a file. RemoveAll also deletes a directory with its contents.
	Remove(name string) error
	RemoveAll(name string) error
}

// DirOpener opens the directories of a [Disk]. Each result is valid until the next call.
type DirOpener interface {
	Dir(name string) (*os.Root, error)
	Parent(name string) (dir *os.Root, base string, err error)
}

// Disk is a [Target] backed by the file system.
type Disk struct{ Dirs DirOpener }

// parent wraps DirOpener.Parent. On Windows it checks the name length itself, because the system's errors do not
// identify that cause.
func (d Disk) parent(name string) (dir *os.Root, base string, err error) {
	tooLong := func(part string) bool { return len(utf16.Encode([]rune(part))) > MaxNameLength }
	if runtime.GOOS == "windows" && len(name) > MaxNameLength && slices.ContainsFunc(strings.Split(name, "/"), tooLong) {
		return nil, "", &fs.PathError{Op: "open", Path: name, Err: syscall.ENAMETOOLONG}
	}
	return d.Dirs.Parent(name)
}

func (d Disk) inParent(name string, f func(dir *os.Root, base string) error) error {
	dir, base, err := d.parent(name)
	if err != nil {
		return err
	}
	return f(dir, base)
}

func (d Disk) Lstat(name string) (fs.FileInfo, error) {
	dir, base, err := d.parent(name)
	if err != nil {
		return nil, err
	}
	return dir.Lstat(base)
}

func (d Disk) ReadDir(name string) ([]fs.DirEntry, error) {
	dir, err := d.Dirs.Dir(name)
	if err != nil {
		return nil, err
	}
	f, err := dir.Open(".")
	if err != nil {
		return nil, err
	}
	entries, err := f.ReadDir(-1)
	return entries, errors.Join(err, f.Close())
}

func (d Disk) readFile(name string) ([]byte, error) {
	dir, base, err := d.parent(name)
	if err != nil {
		return nil, err
	}
	return dir.ReadFile(base)
}

func (d Disk) Holds(name string, data []byte) bool {
	have, err := d.readFile(name)
	return err == nil && bytes.Equal(have, data)
}

func (d Disk) Mkdir(name string) error {
	return d.inParent(name, func(dir *os.Root, base string) error { return dir.Mkdir(base, 0o700) })
}

func (d Disk) Create(name string, data []byte) error {
	return d.inParent(name, func(dir *os.Root, base string) error {
		f, err := dir.OpenFile(base, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
		if err != nil {
			return err
		}
		_, err = f.Write(data)
		return errors.Join(err, f.Close())
	})
}

func (d Disk) Replace(name string, data []byte, mode fs.FileMode) error {
	return d.inParent(name, func(dir *os.Root, base string) error {
		return atomicfile.WriteUnsyncedMode(dir, base, TempFileName, data, mode)
	})
}

func (d Disk) Chmod(name string, mode fs.FileMode) error {
	return d.inParent(name, func(dir *os.Root, base string) error { return dir.Chmod(base, mode) })
}

func (d Disk) Rename(from, to string) error {
	top, err := d.Dirs.Dir(".") // also closes the cached subdirectory handles, which the rename could make stale
	if err != nil {
		return err
	}
	return atomicfile.RetryIfInUse(func() error { return top.Rename(from, to) })
}

func (d Disk) Remove(name string) error {
	return atomicfile.RetryIfInUse(func() error { return d.inParent(name, (*os.Root).Remove) })
}

func (d Disk) RemoveAll(name string) error {
	return atomicfile.RetryIfInUse(func() error { return d.inParent(name, (*os.Root).RemoveAll) })
}
