package localfile

import (
	"cmp"
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"time"

	"github.com/zooctl/zooctl/internal/sys/atomicfile"
)

// ReplaceBackup atomically replaces a file with the output of write. If write reports that its output is
// incomplete, an existing non-empty file is preserved and keptOld is true. Devices, pipes and inherited file
// descriptors are written in place.
func ReplaceBackup(ctx context.Context, name string, write func(*os.File) (complete bool, err error)) (keptOld bool, err error) {
	writeAny := func(f *os.File) error {
		_, err := write(f)
		return err
	}

	if info, err := os.Stat(name); err == nil && !info.Mode().IsRegular() { // a terminal, or a pipe
		return false, writeDevice(ctx, name, writeAny)
	}

	if fd, ok := Descriptor(name); ok { // an inherited descriptor, possibly opened for appending
		f, err := dupDescriptor(fd, name)
		if err == nil {
			err = errors.Join(writeAny(f), f.Close())
		}
		return false, WriteError(name, err)
	}

	err = atomicfile.Replace(name, func(f *os.File) error {
		complete, err := write(f)
		if err != nil || complete {
			return err
		}
		if info, err := os.Stat(name); err == nil && info.Size() > 0 {
			keptOld = true
			return fs.ErrExist
		}
		return nil
	})

	if keptOld {
		return true, nil
	}
	return false, WriteError(name, err)
}

// writeDevice writes in place to a device or pipe. Cancelling ctx interrupts both the wait for a reader and a
// blocked write.
func writeDevice(ctx context.Context, name string, write func(*os.File) error) error {
	f, err := OpenOutput(ctx, name, 0, nil)
	if err != nil {
		return WriteError(name, err)
	}

	if info, errStat := f.Stat(); runtime.GOOS == "darwin" && errStat == nil && info.Mode()&fs.ModeNamedPipe != 0 {
		err = writeThroughPipe(ctx, f, write)
	} else {
		err = writeAndClose(ctx, f, write)
	}

	if errors.Is(err, os.ErrDeadlineExceeded) && ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return WriteError(name, err)
}

func writeAndClose(ctx context.Context, f *os.File, write func(*os.File) error) error {
	stop := context.AfterFunc(ctx, func() { _ = f.SetWriteDeadline(time.Now()) }) // not every device has deadlines
	defer stop()
	return errors.Join(write(f), f.Close())
}

// writeThroughPipe is like writeAndClose for a named pipe on macOS. Only anonymous pipes support deadlines
// there, so it relays the data through one.
func writeThroughPipe(ctx context.Context, named *os.File, write func(*os.File) error) error {
	r, w, err := os.Pipe()
	if err != nil {
		return errors.Join(err, named.Close())
	}

	copied := make(chan error, 1)
	go func() { // runs until the reader has read everything or closed the pipe, or the program exits
		_, err := io.Copy(named, r)
		copied <- errors.Join(err, r.Close(), named.Close())
	}()

	err = writeAndClose(ctx, w, write)
	select {
	case errCopy := <-copied:
		return cmp.Or(errCopy, err)
	case <-ctx.Done():
		return os.ErrDeadlineExceeded
	}
}

// Sync flushes a file, or a directory and its contents, to stable storage.
func Sync(name string) error {
	name = filepath.Clean(ResolveSymlinks(name))
	err := filepath.WalkDir(name, func(name string, e fs.DirEntry, err error) error {
		if err != nil || (!e.IsDir() && !e.Type().IsRegular()) {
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
	if isDir {
		return atomicfile.SyncDir(name)
	}
	f, err := os.OpenFile(name, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close())
}

// ResolveSymlinks resolves the symbolic links in the name of a file, if the file exists.
func ResolveSymlinks(name string) string {
	if target, err := filepath.EvalSymlinks(name); err == nil {
		return target
	}
	return name
}

// IsRegular reports whether w is a regular file.
func IsRegular(w io.Writer) bool {
	f, ok := w.(*os.File)
	if !ok {
		return false
	}
	info, err := f.Stat()
	return err == nil && info.Mode().IsRegular()
}
