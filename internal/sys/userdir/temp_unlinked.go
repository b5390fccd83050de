package userdir

import (
	"os"
	"runtime"
)

// CreateUnlinked is like [CreateTemp], but the file disappears when it is closed or the process exits.
func CreateUnlinked() (*os.File, error) {
	f, err := CreateTemp("zooctl.*") // mode 0600: values may be secrets
	if err != nil {
		return nil, err
	}

	if runtime.GOOS != "windows" {
		_ = os.Remove(f.Name()) // the file is usable even if this fails
		return f, nil
	}

	// Windows cannot remove an open file, but can open one for deletion on close.
	const deleteOnClose = 0x04000000 // FILE_FLAG_DELETE_ON_CLOSE
	name := f.Name()
	_ = f.Close() // nothing was written
	if f, err = os.OpenFile(name, os.O_RDWR|deleteOnClose, 0o600); err != nil {
		_ = os.Remove(name)
	}
	return f, err
}
