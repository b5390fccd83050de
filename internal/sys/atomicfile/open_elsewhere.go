package atomicfile

import (
	"errors"
	"os"
	"runtime"
	"syscall"
	"time"
)

// closeTime is how long a reader or a virus scanner may keep a file open.
const closeTime = 2 * time.Second

// Rename is os.Rename with the patience of [WhenClosed].
func Rename(from, to string) error {
	return WhenClosed(func() error { return os.Rename(from, to) })
}

// WhenClosed calls change, which opens, renames or deletes files. Windows may refuse that while another process has one
// of them open, so there it tries again for a while.
func WhenClosed(change func() error) error {
	// A deleted file stays in its folder until the last program has closed it.
	const accessDenied, sharingViolation, folderNotEmpty syscall.Errno = 5, 32, 145
	for began, pause := time.Now(), time.Millisecond; ; pause = min(2*pause, 100*time.Millisecond) {
		err := change()
		isOpen := runtime.GOOS == "windows" && (errors.Is(err, accessDenied) || errors.Is(err, sharingViolation) || errors.Is(err, folderNotEmpty))
		if !isOpen || time.Since(began) > closeTime {
			return err
		}
		time.Sleep(pause)
	}
}
