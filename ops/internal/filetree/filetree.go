// Package filetree is what the writers of folders write to: a directory on disk, or a recorder. A preview runs the
// code of the write against the recorder, so the two cannot disagree.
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

// Temporary is the name of a file until [Target.Replace] has completed it.
const Temporary = ".zooctl-new"

// Target is a directory with all below it. Names are relative to it, with slashes; "." is the directory itself. No
// symbolic link is followed, and only the owner has access to what Mkdir and Create make.
type Target interface {
	Lstat(name string) (fs.FileInfo, error)
	ReadDir(name string) ([]fs.DirEntry, error)
	// Holds reports whether a regular file has this content.
	Holds(name string, data []byte) bool

	Mkdir(name string) error
	// Create fails if the name exists.
	Create(name string, data []byte) error
	// Replace writes a file whole or not at all.
	Replace(name string, data []byte, mode fs.FileMode) error
	Chmod(name string, mode fs.FileMode) error
	Rename(from, to string) error
	// Remove deletes a file, and RemoveAll whatever has the name.
	Remove(name string) error
	RemoveAll(name string) error
}

// Dirs opens the directories of a [Disk]. What it returns is valid until the next call.
type Dirs interface {
	Dir(name string) (*os.Root, error)
	Parent(name string) (dir *os.Root, base string, err error)
}

// Disk is the [Target] that really writes.
type Disk struct{ Dirs Dirs }

// parent refuses a name that is too long for Windows, whose errors do not tell that reason.
func (d Disk) parent(name string) (dir *os.Root, base string, err error) {
	tooLong := func(part string) bool { return len(utf16.Encode([]rune(part))) > MaxName }
	if runtime.GOOS == "windows" && len(name) > MaxName && slices.ContainsFunc(strings.Split(name, "/"), tooLong) {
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
		return atomicfile.WriteUnsyncedAs(dir, base, Temporary, data, mode)
	})
}

func (d Disk) Chmod(name string, mode fs.FileMode) error {
	return d.inParent(name, func(dir *os.Root, base string) error { return dir.Chmod(base, mode) })
}

func (d Disk) Rename(from, to string) error {
	top, err := d.Dirs.Dir(".") // this closes the directories below, which may move
	if err != nil {
		return err
	}
	return top.Rename(from, to)
}

func (d Disk) Remove(name string) error    { return d.inParent(name, (*os.Root).Remove) }
func (d Disk) RemoveAll(name string) error { return d.inParent(name, (*os.Root).RemoveAll) }
