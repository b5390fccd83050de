package kerberos

import (
	"context"
	"encoding/binary"
	"errors"
	"io"
	"net"
	"os"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/oiweiwei/gokrb5.fork/v9/iana/errorcode"
)

const (
	// hedgeDelay is the time for one KDC to answer before the next one is asked in parallel.
	hedgeDelay = 300 * time.Millisecond
	// preauthHedgeDelay replaces hedgeDelay for pre-authenticated requests. It is longer because every KDC
	// that sees a wrong key counts a failed login. The delay that applies is the longer of preauthHedgeDelay
	// and twice the time that the previous request took.
	preauthHedgeDelay = 2 * time.Second
	// udpRetryDelay is the time before the first retransmission of a UDP request.
	udpRetryDelay = time.Second
	// exchangeTimeout limits the wait for any KDC to answer. It leaves time for two silent name servers.
	exchangeTimeout = 20 * time.Second
	// maxDials limits the connection attempts on a TCP route that does not respond. The attempts are spread
	// evenly over the time allowed for the exchange.
	maxDials = 6
	// maxResponseBytes is the maximum length of a KDC's answer, in bytes.
	maxResponseBytes = 1 << 20
)

// kdcResponse is a KDC's response: either an encoded reply or a KRB-ERROR.
type kdcResponse struct {
	reply  []byte
	krbErr *krbError
	from   route
}

// sendHedged sends a hedged request to a realm's KDCs and returns the first response. It starts with the
// first route, and adds the next route whenever delay passes or an attempt fails. It also dials TCP routes again,
// because a single connection can hang behind a load balancer. Earlier connections stay open for a slow KDC.
func sendHedged(ctx context.Context, realm string, routes []route, request []byte, delay time.Duration) (kdcResponse, error) {
	var wg sync.WaitGroup
	defer wg.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	type outcome struct {
		kdcResponse
		err error
	}
	tcpRoutes := slices.DeleteFunc(slices.Clone(routes), func(r route) bool { return r.network != "tcp" })
	deadline, _ := ctx.Deadline()
	redial, dials := time.Tick(max(delay, time.Until(deadline)/maxDials)), 1
	outcomes := make(chan outcome, maxDials*len(routes))

	var first *outcome
	for started, failed := 0, 0; failed < len(routes); {
		var hedgeTimer <-chan time.Time
		if started < len(routes) {
			r := routes[started]
			started++
			wg.Go(func() {
				got, err := r.exchange(ctx, request)
				got.from = r
				outcomes <- outcome{got, err}
			})
			hedgeTimer = time.After(delay)
		}

		select {
		case o := <-outcomes:
			if o.err == nil {
				return o.kdcResponse, nil
			}
			failed++
			if first == nil {
				first = &o
			}
		case <-hedgeTimer:
		case <-redial:
			dials++
			if dials <= maxDials {
				routes = slices.Concat(routes, tcpRoutes)
			}
		}
	}

	return kdcResponse{}, unansweredError(realm, first.from, first.err)
}

var errTimedOut = errors.New("timed out")

func unansweredError(realm string, r route, cause error) *Error {
	return noKDCErrorf("no KDC of the realm %s answers (%s: %v); check the KDC and its address in krb5.conf", realm, r.addr, cause).withCause(cause)
}

// exchange sends a request to one KDC and returns its response. System errors are stripped of the address,
// which the caller adds.
func (r route) exchange(ctx context.Context, request []byte) (kdcResponse, error) {
	reply, err := r.roundTrip(ctx, request)
	if sys, ok := errors.AsType[syscall.Errno](err); ok {
		return kdcResponse{}, sys
	}
	switch {
	case err != nil && ctx.Err() != nil, os.IsTimeout(err): // a dial can notice the deadline before ctx does
		return kdcResponse{}, errTimedOut
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
		return kdcResponse{}, errors.New("the KDC closed the connection")
	case err != nil:
		return kdcResponse{}, err
	}

	var refused krbError
	if kindKRBError.decode(reply, &refused) != nil {
		return kdcResponse{reply: reply}, nil
	}
	if refused.Code == errorcode.KRB_ERR_RESPONSE_TOO_BIG || refused.Code == errorcode.KDC_ERR_SVC_UNAVAILABLE {
		return kdcResponse{}, errors.New(errorcode.Lookup(refused.Code))
	}
	return kdcResponse{krbErr: &refused}, nil
}

func (r route) roundTrip(ctx context.Context, request []byte) ([]byte, error) {
	var d net.Dialer
	conn, err := d.DialContext(ctx, r.network, r.addr)
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	stop := context.AfterFunc(ctx, func() { _ = conn.Close() })
	defer stop()

	if r.network == "udp" {
		return exchangeDatagrams(conn, request)
	}

	// Over TCP, each message is preceded by its length.
	head := binary.BigEndian.AppendUint32(nil, uint32(len(request)))
	if _, err := conn.Write(append(head, request...)); err != nil {
		return nil, err
	}

	if _, err := io.ReadFull(conn, head); err != nil {
		return nil, err
	}
	length := binary.BigEndian.Uint32(head)
	if length > maxResponseBytes {
		return nil, errors.New("the peer is not a KDC")
	}
	reply := make([]byte, length)
	_, err = io.ReadFull(conn, reply)
	return reply, err
}

// exchangeDatagrams sends a UDP request and retransmits it until a reply arrives or
// conn is closed. Retransmission is safe because KDCs detect duplicate requests.
func exchangeDatagrams(conn net.Conn, request []byte) ([]byte, error) {
	reply := make([]byte, 64<<10)
	for wait := udpRetryDelay; ; wait = 2 * udpRetryDelay {
		if _, err := conn.Write(request); err != nil {
			return nil, err
		}
		_ = conn.SetReadDeadline(time.Now().Add(wait)) // if this fails, the read fails too
		if n, err := conn.Read(reply); !errors.Is(err, os.ErrDeadlineExceeded) {
			return reply[:n], err
		}
	}
}
