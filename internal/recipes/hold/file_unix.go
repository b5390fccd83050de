//go:build unix

package hold

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
)

// statusSize is the size of the status line at the start of a lock file, including space padding and the
// newline. The status is either the deadline until which the lock is held, on the [ops.MonotonicNow] clock,
// or the reason why the lock was lost. A JSON-encoded [Holder] follows. The holder process keeps an flock on
// the file for as long as it runs.
const statusSize = 256

func writeStatus(f *os.File, status string) error {
	_, err := f.WriteAt(fmt.Appendf(nil, "%-*.*s\n", statusSize-1, statusSize-1, status), 0)
	return err
}

// writeDeadline writes the time until which the lock is guaranteed to be held, even if the holder stops
// updating the file, for example because the machine is paused.
func writeDeadline(f *os.File, held *recipes.Held) error {
	deadline := ops.MonotonicNow() + time.Until(held.Deadline()) - held.Grace()
	return writeStatus(f, strconv.FormatInt(int64(deadline), 10))
}

func writeHolder(f *os.File, h Holder) error {
	data, err := json.Marshal(h)
	if err == nil {
		_, err = f.WriteAt(data, statusSize)
	}
	return err
}

// openLockFile opens a lock file. It fails with ErrLost if the holder has removed the file.
func openLockFile(file string) (*os.File, error) {
	f, err := os.Open(file)
	if errors.Is(err, os.ErrNotExist) {
		return nil, fmt.Errorf("%w: the background process that held the lock has exited, or its lock file was deleted", ErrLost)
	}
	return f, err
}

// Read returns the holder recorded in a lock file. It does not check that the lock is still held.
func Read(file string) (h Holder, err error) {
	f, err := openLockFile(file)
	if err != nil {
		return h, err
	}
	defer f.Close()
	err = json.NewDecoder(io.NewSectionReader(f, statusSize, 1<<20)).Decode(&h)
	if err != nil || h.PID <= 0 {
		err = errtext.New(recipes.ErrBadData, "%s is not a lock file", file)
	}
	return h, err
}

// Check fails with ErrLost if the lock described by the lock file is no longer held. It does not contact a
// server, and takes microseconds.
func Check(file string) error {
	f, err := openLockFile(file)
	if err != nil {
		return err
	}
	defer f.Close()
	return checkHolder(f)
}

// readDeadline returns the deadline in the lock file, or an ErrLost with the reason that the holder wrote
// instead.
func readDeadline(f *os.File) (int64, error) {
	status := make([]byte, statusSize)
	n, _ := f.ReadAt(status, 0) // a failed read is reported as a lost lock below
	text := strings.TrimSpace(string(status[:n]))
	deadline, err := strconv.ParseInt(text, 10, 64)
	if err != nil {
		return 0, fmt.Errorf("%w: %s", ErrLost, text)
	}
	return deadline, nil
}

func checkHolder(f *os.File) error {
	deadline, err := readDeadline(f)
	switch {
	case err != nil:
		return err
	case !isHolderRunning(f):
		return fmt.Errorf("%w: the background process that held the lock was killed", ErrLost)
	case int64(ops.MonotonicNow()) >= deadline:
		return fmt.Errorf("%w: the background process that held the lock was suspended or did not renew the lock in time", ErrLost)
	}
	return nil
}

// isHolderRunning reports whether the holder process still has its exclusive flock on the lock file.
func isHolderRunning(f *os.File) bool {
	return unix.Flock(int(f.Fd()), unix.LOCK_SH|unix.LOCK_NB) != nil
}

// Release asks the holder process of a lock file to exit, and blocks until the lock is released. It fails
// with ErrLost if the lock had already been lost.
func Release(ctx context.Context, file string) error {
	f, err := openLockFile(file)
	if err != nil {
		return err
	}
	h, err := Read(file)
	if err != nil {
		_ = f.Close()
		return err
	}

	lost := checkHolder(f)
	if isHolderRunning(f) { // otherwise the PID may have been reused
		_ = writeReleaseRequest(file) // if this fails, the holder treats the blocked Flock call below as the request
		_ = unix.Kill(h.PID, unix.SIGTERM)
	}

	// The holder keeps an exclusive flock on the file, so a shared flock blocks until the holder is gone.
	ended := make(chan struct{})
	go func() { // exits when the holder does
		defer close(ended)
		defer f.Close()
		for unix.Flock(int(f.Fd()), unix.LOCK_SH) == unix.EINTR {
		}
		if _, err := readDeadline(f); err != nil {
			lost = err
		}
	}()

	select {
	case <-ended:
		return lost
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}
