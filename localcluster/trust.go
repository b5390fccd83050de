package localcluster

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strconv"

	"github.com/zooctl/zooctl/internal/sys/userdir"
	"github.com/zooctl/zooctl/internal/text/hints"
)

const closeToOthers hints.Hint = "`chmod {mode} {file}` fixes that"

// ErrUntrusted means that another user could control a file or socket.
var ErrUntrusted = errors.New("not trusted")

// isTrustedUser reports whether files and sockets owned by uid can be trusted. The trusted users are the
// current user, root and, when running as root under sudo, the user who ran sudo.
func isTrustedUser(uid int) bool {
	me := os.Getuid()
	return uid == me || uid == 0 || (me == 0 && strconv.Itoa(uid) == os.Getenv("SUDO_UID"))
}

// checkOwner returns an error if path belongs to an untrusted user or is writable by others. A missing path
// is not an error.
func checkOwner(path string) error { return checkMode(path, 0o022, "go-w") }

// checkSecretFile is checkOwner for a file that other users must not read either.
func checkSecretFile(path string) error { return checkMode(path, 0o077, "600") }

// checkMode returns ErrUntrusted if path has an untrusted owner or any of the forbidden permission bits.
// chmod is the mode that the error suggests as a fix.
func checkMode(path string, forbidden fs.FileMode, chmod string) error {
	// Lstat checks a link, and Stat checks its target.
	for _, stat := range []func(string) (fs.FileInfo, error){os.Lstat, os.Stat} {
		info, err := stat(path)
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		if err != nil {
			return err
		}

		uid, known := userdir.Owner(info)
		switch {
		case !known:
			return checkWindowsOwner(path)
		case !isTrustedUser(uid):
			return fmt.Errorf("%w: %s belongs to user %d; set XDG_STATE_HOME to a directory that you own", ErrUntrusted, path, uid)
		case info.Mode()&fs.ModeSymlink == 0 && info.Mode()&forbidden != 0:
			return fmt.Errorf("%w: other users have access to %s; %s", ErrUntrusted, path, closeToOthers.With(chmod, hints.File(path)))
		}
	}
	return nil
}
