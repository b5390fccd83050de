package ops

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"net"
	"strconv"
	"strings"
	"time"

	"github.com/zooctl/zooctl/internal/sys/tcp"
	"github.com/zooctl/zooctl/internal/text/errtext"
)

// ErrNoQuorum means that a server runs but is not part of a quorum.
var ErrNoQuorum = errors.New("it runs but serves no requests: it has not found a quorum of the ensemble")

// Other reasons why a server fails to open a session.
var (
	errNoAnswer = errors.New("no answer to the connection")
	errMute     = errors.New("it accepts the connection and does not answer")
	errClosed   = errors.New("it closed the connection before it opened a session")
	errBehind   = errtext.New(errClosed, "it lacks transactions that this client has seen: it lags behind, or has lost its data")
	errLimit    = errors.New("it closes every connection at once: its limit maxClientCnxns may be reached, or a proxy has no server behind it")
)

const (
	// tlsAlert is the start of a TLS alert.
	tlsAlert = 0x1503
	// diagnosisTimeout limits each diagnostic probe of a server.
	diagnosisTime = time.Second
	maxWord       = 4 << 10 // maximum length of the answer to a four-letter word, in bytes
)

// whyClosed finds the reason why a server has closed the connection instead of opening a session. Apache
// ZooKeeper does that in several cases without a message.
func (f *serverSearch) whyClosed(a *attempt) error {
	if known := a.knownClose(); !a.mayDiagnose && (known != nil || f.existing) {
		return cmp.Or(known, errClosed) // skip the probes, each of which needs a new connection
	}
	secure := a.credentials.tls
	text := srvr(f.ctx, a.server, a.addr, secure)
	if text == "" && !f.existing { // for an existing session, the port is known to work
		if secure == nil && speaksTLS(f.ctx, a.addr) {
			return ErrNeedsTLS
		}
		// A server that stops or restarts closes its connections too, but then refuses or answers the next one.
		ctx, cancel := context.WithTimeout(f.ctx, diagnosisTime)
		defer cancel()
		var err error
		if text, err = askWord(ctx, a.server, a.addr, secure, "srvr", maxWord); text == "" && !tcp.IsRefused(err) {
			return errLimit
		}
	}
	switch {
	case strings.Contains(text, notServing):
		return ErrNoQuorum
	case strings.Contains(text, readOnlyMode):
		return errReadOnlyServer
	case isBehind(text, f.s.c.Seen()):
		return errBehind
	}
	return errClosed
}

// isBehind reports whether the zxid in a srvr response is lower than seen.
func isBehind(srvr string, seen int64) bool {
	_, rest, _ := strings.Cut(srvr, "\nZxid: ")
	number, _, complete := strings.Cut(rest, "\n")
	zxid, err := strconv.ParseInt(strings.TrimSpace(number), 0, 64)
	return complete && err == nil && zxid < seen
}

// knownClose returns the reason why the server closed the connection of the previous attempt, or nil.
func (a *attempt) knownClose() error {
	for _, known := range []error{errReadOnlyServer, ErrNoQuorum, ErrNeedsTLS, errBehind, errClosed, errLimit} {
		if errors.Is(a.previousErr, known) {
			return known
		}
	}
	return nil
}

// querySrvr sends the four-letter word srvr, which is always allowed. It returns the response, or "" on
// failure.
func srvr(ctx context.Context, server, addr string, secure *TLS) string {
	ctx, cancel := context.WithTimeout(ctx, diagnosisTime)
	defer cancel()
	text, _ := askWord(ctx, server, addr, secure, "srvr", maxWord) // an incomplete answer is enough
	return text
}

// speaksTLS reports whether a server responds to a TLS handshake, even with an alert. A timeout also counts:
// a plaintext server closes the connection immediately, whereas Java can take seconds for its first
// handshake.
func speaksTLS(ctx context.Context, addr string) bool {
	ctx, cancel := context.WithTimeout(ctx, diagnosisTime)
	defer cancel()
	conn, err := open(ctx, addr)
	if err != nil {
		return false
	}
	defer conn.Close()
	err = tls.Client(conn, &tls.Config{InsecureSkipVerify: true}).HandshakeContext(ctx) //nolint:gosec // nothing is sent
	refused, ok := errors.AsType[*net.OpError](err)
	return err == nil || errors.Is(err, context.DeadlineExceeded) || (ok && refused.Op == "remote error")
}
