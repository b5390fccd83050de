package localcluster

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"time"

	"github.com/zooctl/zooctl/internal/sys/atomicfile"
	"github.com/zooctl/zooctl/internal/sys/tcp"
	"github.com/zooctl/zooctl/internal/text/hints"
	"github.com/zooctl/zooctl/ops/plaintext"
)

const (
	importApacheData hints.Hint = "another dataDir starts an empty ensemble, and `zooctl --servers SERVERS import disk:{folders} --overwrite` copies the znodes into it"
	restrictMode     hints.Hint = "`chmod 600 {file}` keeps it secret"
)

// dataName is the folder of this server in dataDir, next to the one of Apache ZooKeeper.
const dataName = "zooctl"

// serveWait limits the wait for a previous server to end.
const serveWait = 2 * time.Second

// smallFile is the maximum size of a configuration file, in bytes.
const smallFile = 1 << 20

// readSmall reads a configuration file.
func readSmall(name string) (string, error) {
	b, err := plaintext.ReadFile(name, smallFile)
	if errors.Is(err, plaintext.ErrTooLarge) {
		err = fmt.Errorf("%s has more than %d bytes", name, smallFile)
	}
	return string(b), err
}

// fileError distinguishes a missing file from one that cannot be read.
func fileError(err error) error {
	if bad, ok := errors.AsType[*fs.PathError](err); ok && errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("%w: %s", ErrNoFile, bad.Path)
	}
	return fmt.Errorf("%w: %w", ErrConfig, err)
}

func joinHostPort(host string, port int) string { return net.JoinHostPort(host, strconv.Itoa(port)) }

// listenError shortens the system's error for an address.
func listenError(addr string, err error) error {
	if tcp.IsAddrInUse(err) {
		return fmt.Errorf("%w: %s", ErrPortInUse, addr)
	}
	if bad, ok := errors.AsType[*net.OpError](err); ok {
		err = bad.Err
	}
	return fmt.Errorf("%w: cannot listen on %s: %w", ErrConfig, addr, err)
}

// holdData creates the directories for data and log, and takes their locks. It refuses a directory with data
// of Apache ZooKeeper, since the server would appear to have lost that data.
func (s *serving) holdData() error {
	for _, dir := range []string{s.zoo.DataDir, s.zoo.LogDir} {
		if name := apacheData(dir); name != "" {
			return fmt.Errorf("%w: %s is data of Apache ZooKeeper, which this server does not read; %s", ErrData, name, importApacheData.With(s.apacheFolders()))
		}
	}
	for _, dir := range []string{s.cfg.DataDir, s.cfg.LogDir} {
		if dir == "" {
			continue
		}
		lock, err := holdData(dir, serveWait)
		switch {
		case errors.Is(err, ErrInUse):
			return err
		case err != nil:
			return fmt.Errorf("%w: %w", ErrData, err)
		}
		s.locks = append(s.locks, lock)
	}
	return nil
}

// apacheFolders names dataDir and dataLogDir as a disk: side does.
func (s *serving) apacheFolders() string {
	if s.zoo.LogDir == "" || s.zoo.LogDir == s.zoo.DataDir {
		return s.zoo.DataDir
	}
	return s.zoo.DataDir + "," + s.zoo.LogDir
}

// apacheData returns the first file with data of Apache ZooKeeper in dir, or "".
func apacheData(dir string) string {
	if dir == "" {
		return ""
	}
	_, err := os.Stat(filepath.Join(dir, dataName))
	if filepath.Base(dir) != "version-2" || err == nil { // a new server must not begin inside Apache's folder either
		dir = filepath.Join(dir, "version-2")
	}
	entries, _ := os.ReadDir(dir) // a missing directory has no data
	for _, e := range entries {
		if strings.HasPrefix(e.Name(), "snapshot.") || strings.HasPrefix(e.Name(), "log.") {
			return filepath.Join(dir, e.Name())
		}
	}
	return ""
}

// secret sets the secret with which the servers of an ensemble authenticate each other. Apache ZooKeeper has
// no such thing. zooctl.secretFile names the file that contains it. Without that, all servers must be on the
// loopback address, and the secret is one for all servers of this user, created at the first use. So servers
// of one user on one machine find each other, and those of other users cannot join.
func (s *serving) secret(ctx context.Context) error {
	if len(s.zoo.Members) == 0 {
		return nil
	}
	if name := s.zoo.SecretFile; name != "" {
		text, err := readSmall(name)
		if err != nil {
			return fileError(err)
		}
		if text = strings.TrimSpace(text); len(text) < minSecret {
			return fmt.Errorf("%w: %s has fewer than %d characters", ErrConfig, name, minSecret)
		}
		if info, err := os.Stat(name); err == nil && info.Mode().Perm()&0o077 != 0 && runtime.GOOS != "windows" {
			s.logf("other users can read %s: %s", name, restrictMode.With(hints.File(name)))
		}
		s.cfg.Secret = []byte(text)
		return nil
	}
	for _, m := range s.zoo.Members {
		if s.zoo.ListenAll || !isLoopback(ctx, m.Host) {
			return fmt.Errorf("%w: server.%d is at %s, and servers on other than loopback addresses must authenticate each other: "+
				"zooctl.secretFile=FILE names a file with the same %d characters or more on all of them", ErrConfig, m.ID, m.Host, minSecret)
		}
	}
	var err error
	s.cfg.Secret, err = userSecret()
	return err
}

// minSecret is the minimum length of a configured secret, in bytes.
const minSecret = 16

// isLoopback reports whether a host has only loopback addresses.
func isLoopback(ctx context.Context, host string) bool {
	addrs, err := net.DefaultResolver.LookupNetIP(ctx, "ip", host)
	for _, a := range addrs {
		if !a.Unmap().IsLoopback() {
			return false
		}
	}
	return err == nil && len(addrs) > 0
}

// userSecret returns the secret for all servers of this user.
func userSecret() ([]byte, error) {
	clusters, err := root()
	if err != nil {
		return nil, err
	}
	name := filepath.Join(filepath.Dir(clusters), "server.secret")
	if err := os.MkdirAll(filepath.Dir(name), 0o700); err != nil {
		return nil, err
	}
	for created := false; ; created = true {
		var text string
		err := atomicfile.WhenClosed(func() (err error) { // another server may be linking it
			if err = checkSecret(name); err == nil {
				text, err = readSmall(name)
			}
			return err
		})
		if err == nil && len(text) >= minSecret {
			return []byte(text), nil
		}
		if err == nil {
			return nil, fmt.Errorf("%w: %s is too short for a secret; remove it while no server runs", ErrConfig, name)
		}
		if !errors.Is(err, fs.ErrNotExist) {
			return nil, err
		}
		if created {
			return nil, fmt.Errorf("%w: %s is a link to a missing file; restore that file, or remove the link while no server runs", ErrConfig, name)
		}
		if err := newSecret(name); err != nil && !errors.Is(err, fs.ErrExist) {
			return nil, err
		}
	}
}

// newSecret writes a new secret. The file is complete or absent, and only one of several concurrent calls
// creates it.
func newSecret(name string) error {
	f, err := os.CreateTemp(filepath.Dir(name), "secret-")
	if err != nil {
		return err
	}
	remove := func() error { return os.Remove(f.Name()) }
	defer func() { _ = atomicfile.WhenClosed(remove) }() // the file has its final name by then
	_, err = f.WriteString(rand.Text() + rand.Text())
	if err = errors.Join(err, f.Sync(), f.Close()); err != nil {
		return err
	}
	return os.Link(f.Name(), name)
}
