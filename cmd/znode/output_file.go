package znode

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"syscall"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
)

// replaceFile replaces a file when write has written all of it. The new one is complete, too, if write
// returns an error of the type [ops.Failures].
func replaceFile(name string, write func(*os.File) error) error {
	if info, err := os.Stat(name); err == nil && !info.Mode().IsRegular() { // /dev/stdout, or a pipe
		return writeDevice(name, write)
	}
	target := linkTarget(name)
	f, err := os.CreateTemp(filepath.Dir(target), filepath.Base(target)+".*") // mode 0600: values may be secrets
	if err != nil {
		return notWritten(name, err)
	}
	defer func() { _ = os.Remove(f.Name()) }() // it is gone if it was renamed
	defer f.Close()
	err = write(f)
	if _, partial := errors.AsType[ops.Failures](err); err != nil && !partial {
		return notWritten(name, err)
	}
	written := f.Sync()
	if written == nil {
		written = os.Rename(f.Name(), target)
	}
	if written != nil {
		return notWritten(name, written)
	}
	return err
}

// writeDevice writes to a device or pipe, which cannot be replaced.
func writeDevice(name string, write func(*os.File) error) error {
	f, err := os.OpenFile(name, os.O_WRONLY, 0)
	if err != nil {
		return notWritten(name, err)
	}
	return notWritten(name, errors.Join(write(f), f.Close()))
}

// notWritten reports a file system error under the name that the user gave. It leaves EPIPE as it is.
func notWritten(name string, err error) error {
	var reason string
	if errors.Is(err, syscall.EPIPE) {
		return err
	}
	if bad, ok := errors.AsType[*fs.PathError](err); ok {
		reason = bad.Err.Error()
	} else if bad, ok := errors.AsType[*os.LinkError](err); ok {
		reason = bad.Err.Error()
	} else {
		return err
	}
	return recipes.WithText(cli.ErrNotWritten, "%s was not written: %s", name, reason)
}

// temporaryFile returns a file that is gone when it is closed.
func temporaryFile() (*os.File, error) {
	f, err := os.CreateTemp("", "zooctl.*") // mode 0600: values may be secrets
	if err == nil {
		_ = os.Remove(f.Name()) // on Windows it stays until the system cleans up
	}
	return f, err
}

// syncFiles writes a file, or a folder with its content, through to the disk.
func syncFiles(name string) error {
	name = filepath.Clean(linkTarget(name))
	err := filepath.WalkDir(name, func(name string, e fs.DirEntry, err error) error {
		if err != nil || !e.IsDir() && !e.Type().IsRegular() {
			return err
		}
		return syncFile(name, e.IsDir())
	})
	if err != nil {
		return err
	}
	return syncFile(filepath.Dir(name), true)
}

func syncFile(name string, isDir bool) error {
	mode := os.O_WRONLY
	if isDir {
		if runtime.GOOS == "windows" { // it cannot sync directories
			return nil
		}
		mode = os.O_RDONLY
	}
	f, err := os.OpenFile(name, mode, 0)
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close())
}

// linkTarget resolves the symbolic links in the name of a file, if the file exists.
func linkTarget(name string) string {
	if target, err := filepath.EvalSymlinks(name); err == nil {
		return target
	}
	return name
}

func isRegularFile(w io.Writer) bool {
	f, ok := w.(*os.File)
	if !ok {
		return false
	}
	info, err := f.Stat()
	return err == nil && info.Mode().IsRegular()
}
