package localcluster

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/subtle"
	"encoding/json"
	"errors"
	"io"
	"net"
	"os"
	"time"

	"github.com/zooctl/zooctl/internal/sys/atomicfile"
	"github.com/zooctl/zooctl/internal/sys/tcp"
)

// controlEndpoint is the content of the control file. Any user can connect to the supervisor's TCP port, or
// listen on it after the supervisor exits. Both ends therefore authenticate with passwords from this file,
// which only its owner can read.
type controlEndpoint struct {
	Address    string `json:"address"`
	Caller     string `json:"caller"`     // the password that a caller sends
	Supervisor string `json:"supervisor"` // the password that the supervisor sends back
}

type controlListener struct {
	net.Listener
	controlEndpoint
}

type controlConn struct {
	net.Conn
	controlEndpoint
}

func (l controlListener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	return controlConn{c, l.controlEndpoint}, err
}

// listenControl opens the supervisor's control port on the loopback address, and writes its address and two
// new passwords to the control file.
func listenControl(dir string) (net.Listener, error) {
	l, err := listenAt(loopback, 0)
	if err != nil {
		return nil, err
	}
	r := controlEndpoint{l.Addr().String(), rand.Text(), rand.Text()}
	text, _ := json.Marshal(r) // cannot fail for strings
	return controlListener{l, r}, atomicfile.WriteNoFollow(controlFile(dir), text)
}

// checkCaller verifies the caller's password and replies with the supervisor's password.
func checkCaller(c net.Conn) error {
	own, _ := c.(controlConn) // controlListener.Accept always returns this type
	if err := readPassword(c, own.Caller); err != nil {
		return err
	}
	_, err := io.WriteString(c, own.Supervisor)
	return err
}

func readPassword(from io.Reader, password string) error {
	got := make([]byte, len(password))
	if _, err := io.ReadFull(from, got); err != nil {
		return err
	}
	if len(got) == 0 || subtle.ConstantTimeCompare(got, []byte(password)) != 1 {
		return errors.New("wrong password")
	}
	return nil
}

// handshakeTimeout limits the password exchange, in case an unrelated program that never replies has taken
// the port of a killed supervisor.
const handshakeTimeout = 30 * time.Second

// dialControl connects to the supervisor of the cluster in dir.
func dialControl(ctx context.Context, dir string) (net.Conn, error) {
	var text []byte
	err := atomicfile.RetryIfInUse(func() (err error) { // a file that is being deleted cannot be opened
		if err = checkOwner(controlFile(dir)); err == nil {
			text, err = os.ReadFile(controlFile(dir))
		}
		return err
	})
	if errors.Is(err, os.ErrNotExist) {
		return nil, ErrNotRunning
	}
	if err != nil {
		return nil, err
	}

	var r controlEndpoint
	if json.Unmarshal(text, &r) != nil { // a corrupt file left by a system crash
		return nil, ErrNotRunning
	}

	c, err := new(net.Dialer).DialContext(ctx, "tcp", r.Address)
	if tcp.IsRefused(err) || tcp.IsReset(err) {
		return nil, ErrNotRunning
	}
	if err != nil {
		return nil, err
	}

	handshakeCtx, cancel := context.WithTimeout(ctx, handshakeTimeout)
	defer cancel()
	defer context.AfterFunc(handshakeCtx, func() { _ = c.Close() })()
	if _, err = io.WriteString(c, r.Caller); err == nil {
		err = readPassword(c, r.Supervisor)
	}
	if err != nil {
		_ = c.Close() // no request was sent
		return nil, cmp.Or(ctx.Err(), ErrNotRunning)
	}

	return c, nil
}
