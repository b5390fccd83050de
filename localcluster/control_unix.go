//go:build !windows

package localcluster

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"syscall"

	"github.com/zooctl/zooctl/internal/sys/tcp"
)

// maxSocketPath is a Unix socket path length, in bytes, that all systems support. macOS allows 104, including
// the terminating NUL.
const maxSocketPath = 100

// withControlPath calls use with a path to the control socket that fits maxSocketPath. A longer path is
// shortened through a symlink in a temporary directory that only this user can write to.
func withControlPath(dir string, use func(path string) error) error {
	if file := controlFile(dir); len(file) <= maxSocketPath {
		return use(file)
	}

	base := os.TempDir()
	if len(base) > maxSocketPath/2 {
		base = "/tmp"
	}
	tmp, err := os.MkdirTemp(base, "zooctl-link-")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(tmp) }() // the symlink is needed only to bind or connect

	link := filepath.Join(tmp, "d")
	if err := os.Symlink(dir, link); err != nil {
		return err
	}
	return use(controlFile(link))
}

// listenControl creates the control socket. The supervisor holds the cluster lock, so any existing socket was
// left by a killed supervisor.
func listenControl(dir string) (control net.Listener, err error) {
	if err := removeControl(dir); err != nil {
		return nil, err
	}

	err = withControlPath(dir, func(path string) error {
		l, err := net.ListenUnix("unix", &net.UnixAddr{Name: path, Net: "unix"})
		if err != nil {
			return err
		}
		control = l
		l.SetUnlinkOnClose(false) // path may use a temporary symlink, so removeControl unlinks it
		return os.Chmod(path, 0o600)
	})
	return control, err
}

// checkCaller fails unless the caller is this user or root.
func checkCaller(c net.Conn) error {
	u, _ := c.(*net.UnixConn) // the control socket is always a Unix socket
	uid, err := peerUID(u)
	if err == nil && uid != os.Getuid() && uid != 0 {
		err = fmt.Errorf("the caller is another user (uid %d)", uid)
	}
	return err
}

// dialControl connects to the supervisor of the cluster in dir. It rejects a peer that runs as an untrusted
// user, who may have created the directory to impersonate the supervisor.
func dialControl(ctx context.Context, dir string) (net.Conn, error) {
	var c net.Conn
	err := withControlPath(dir, func(path string) (err error) {
		c, err = new(net.Dialer).DialContext(ctx, "unix", path)
		return err
	})

	switch {
	case isSupervisorAbsent(err):
		return nil, ErrNotRunning
	case err != nil:
		return nil, err
	}

	u, _ := c.(*net.UnixConn) // the control socket is always a Unix socket
	uid, err := peerUID(u)
	if err == nil && !isTrustedUser(uid) {
		err = fmt.Errorf("%w: a process of user %d is listening on %s", ErrUntrusted, uid, controlFile(dir))
	}
	if err != nil {
		_ = u.Close() // nothing was sent
		return nil, err
	}
	return u, nil
}

// isSupervisorAbsent reports whether connecting failed because there is no supervisor.
func isSupervisorAbsent(err error) bool {
	return errors.Is(err, os.ErrNotExist) || tcp.IsRefused(err) || errors.Is(err, syscall.ENOTDIR)
}
