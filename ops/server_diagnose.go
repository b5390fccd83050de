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
	errNoAnswer        = errors.New("no answer to the connection")
	errUnresponsive    = errors.New("it accepts the connection and does not answer")
	errClosedByServer  = errors.New("it closed the connection before it opened a session")
	errServerBehind    = errtext.New(errClosedByServer, "it lacks transactions that this client has seen: it lags behind, or has lost its data")
	errConnectionLimit = errors.New("it closes every connection at once: its limit maxClientCnxns may be reached, or a proxy has no server behind it")
)

const (
	// tlsAlertPrefix is the first two bytes of a TLS alert record, which a TLS port may send in reply to
	// plaintext.
	tlsAlertPrefix = 0x1503
	// diagnosisTimeout limits each diagnostic probe of a server.
	diagnosisTimeout = time.Second
	maxSrvrResponse  = 4 << 10 // maximum bytes to read of a srvr response
)

// diagnoseClose finds the reason why a server has closed the connection instead of opening a session. Apache
// ZooKeeper does that in several cases without a message.
func (s *serverSearch) diagnoseClose(a *connectAttempt) error {
	if known := a.previousCloseReason(); !a.mayDiagnose && (known != nil || s.resuming) {
		return cmp.Or(known, errClosedByServer) // skip the probes, each of which needs a new connection
	}

	secure := a.credentials.tls
	text := querySrvr(s.ctx, a.server, a.addr, secure)
	if text == "" && !s.resuming { // for an existing session, the port is known to work
		if secure == nil && speaksTLS(s.ctx, a.addr) {
			return ErrNeedsTLS
		}

		// Probe again to distinguish a connection limit from a restart. A stopping server also closes
		// connections, but the next connection is then either refused or answered.
		ctx, cancel := context.WithTimeout(s.ctx, diagnosisTimeout)
		defer cancel()
		var err error
		if text, err = sendFourLetterWord(ctx, a.server, a.addr, secure, "srvr", maxSrvrResponse); text == "" && !tcp.IsRefused(err) {
			return errConnectionLimit
		}
	}

	switch {
	case strings.Contains(text, notServingText):
		return ErrNoQuorum
	case strings.Contains(text, readOnlyModeText):
		return errReadOnlyServer
	case isBehind(text, s.transport.c.Seen()):
		s.checkDataLoss(a.server, strings.Contains(text, "Mode: standalone"))
		return errServerBehind
	}
	return errClosedByServer
}

// isBehind reports whether the zxid in a srvr response is lower than seen.
func isBehind(srvr string, seen int64) bool {
	_, rest, _ := strings.Cut(srvr, "\nZxid: ")
	number, _, complete := strings.Cut(rest, "\n")
	zxid, err := strconv.ParseInt(strings.TrimSpace(number), 0, 64)
	return complete && err == nil && zxid < seen
}

// previousCloseReason returns the reason why the server closed the connection of the previous attempt, or nil.
func (a *connectAttempt) previousCloseReason() error {
	for _, known := range []error{errReadOnlyServer, ErrNoQuorum, ErrNeedsTLS, errServerBehind, errClosedByServer, errConnectionLimit} {
		if errors.Is(a.previousErr, known) {
			return known
		}
	}
	return nil
}

// querySrvr sends the four-letter word srvr, which is always allowed. It returns the response, or "" on
// failure.
func querySrvr(ctx context.Context, server, addr string, secure *TLS) string {
	ctx, cancel := context.WithTimeout(ctx, diagnosisTimeout)
	defer cancel()
	text, _ := sendFourLetterWord(ctx, server, addr, secure, "srvr", maxSrvrResponse) // an incomplete answer is enough
	return text
}

// speaksTLS reports whether a server responds to a TLS handshake, even with an alert. Java can take seconds
// for its first handshake. Silence proves nothing, because a load balancer without a backend is silent too.
func speaksTLS(ctx context.Context, addr string) bool {
	ctx, cancel := context.WithTimeout(ctx, DefaultConnectTimeout)
	defer cancel()
	conn, err := dialTCP(ctx, addr)
	if err != nil {
		return false
	}
	defer conn.Close()
	err = tls.Client(conn, &tls.Config{InsecureSkipVerify: true}).HandshakeContext(ctx) //nolint:gosec // nothing is sent
	refused, ok := errors.AsType[*net.OpError](err)
	return err == nil || (ok && refused.Op == "remote error")
}
