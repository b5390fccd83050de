package atomicfile

import (
	"errors"
	"os"
	"runtime"
	"syscall"
	"time"
)

// inUseTimeout limits the wait for a reader or a virus scanner to close a file.
const inUseTimeout = 2 * time.Second

// Rename calls os.Rename through [RetryIfInUse].
func Rename(from, to string) error {
	return RetryIfInUse(func() error { return os.Rename(from, to) })
}

// RetryIfInUse calls change, which opens, renames or deletes files. On Windows that can fail while another
// process has a file open, so it is retried for up to inUseTimeout.
func RetryIfInUse(change func() error) error {
	// Windows error codes. dirNotEmpty can be temporary, because a deleted file stays in its directory until
	// the last process has closed it.
	const accessDenied, sharingViolation, dirNotEmpty syscall.Errno = 5, 32, 145
	for began, pause := time.Now(), time.Millisecond; ; pause = min(2*pause, 100*time.Millisecond) {
		err := change()
		isOpen := runtime.GOOS == "windows" && (errors.Is(err, accessDenied) || errors.Is(err, sharingViolation) || errors.Is(err, dirNotEmpty))
		if !isOpen || time.Since(began) > inUseTimeout {
			return err
		}
		time.Sleep(pause)
	}
}
