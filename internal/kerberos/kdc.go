package kerberos

import (
	"context"
	"encoding/binary"
	"errors"
	"io"
	"net"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/oiweiwei/gokrb5.fork/v9/iana/errorcode"
)

const (
	// kdcLead is the time for one KDC to answer before the next one is asked in parallel.
	kdcLead = 300 * time.Millisecond
	// maxAnswer is the maximum length of a KDC's answer, in bytes.
	maxAnswer = 1 << 20
)

// route is a way to reach a KDC.
type route struct{ network, addr string }

// routes returns the ways to the KDCs of a realm. TCP goes first: it loses nothing, and has room for large
// tickets.
func (p profile) routes(ctx context.Context, realm string) ([]route, error) {
	kdcs := p.values("realms", realm, "kdc")
	if len(kdcs) == 0 && !p.isOff("dns_lookup_kdc") && !p.isOff("dns_fallback") {
		_, records, err := net.DefaultResolver.LookupSRV(ctx, "kerberos", "tcp", realm+".")
		if dns, ok := errors.AsType[*net.DNSError](err); ok && !dns.IsNotFound && len(records) == 0 {
			failed := failure("krb5.conf names no KDC of the realm %s, and DNS does not answer; add one under [realms]", realm)
			failed.NoKDC = true
			return nil, failed
		}
		for _, r := range records {
			kdcs = append(kdcs, net.JoinHostPort(r.Target, strconv.Itoa(int(r.Port))))
		}
	}
	if len(kdcs) == 0 {
		return nil, failure("no KDC of the realm %s is known; add one under [realms] in krb5.conf, or name another file with --kerberos-config", realm)
	}
	var tcp, udp []route
	for _, kdc := range kdcs {
		if strings.Contains(kdc, "://") {
			continue
		}
		only, addr := splitKDC(firstWord(kdc))
		if only != "udp" {
			tcp = append(tcp, route{"tcp", addr})
		}
		if only == "udp" || (only == "" && p.setting("udp_preference_limit") != "1") {
			udp = append(udp, route{"udp", addr})
		}
	}
	if len(tcp)+len(udp) == 0 {
		return nil, failure("the realm %s has only KDC proxies (https), which are not supported; add kdc = HOST to krb5.conf", realm)
	}
	return append(tcp, udp...), nil
}

// splitKDC reads [tcp/|udp/]HOST[:PORT].
func splitKDC(text string) (network, addr string) {
	network, addr, ok := strings.Cut(text, "/")
	if !ok {
		network, addr = "", text
	}
	if _, _, err := net.SplitHostPort(addr); err != nil {
		addr = net.JoinHostPort(strings.Trim(addr, "[]"), "88")
	}
	return network, addr
}

// answer is a KDC's reply or refusal.
type answer struct {
	reply   []byte
	refusal *refusal
}

// ask sends a request to the KDCs of a realm, and returns the first answer.
func (p profile) ask(ctx context.Context, realm string, request []byte) (answer, error) {
	routes, err := p.routes(ctx, realm)
	if err != nil {
		return answer{}, err
	}
	var wg sync.WaitGroup
	defer wg.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	type outcome struct {
		answer
		route
		err error
	}
	outcomes := make(chan outcome, len(routes))
	var first *outcome
	for started, failed := 0, 0; failed < len(routes); {
		var late <-chan time.Time
		if started < len(routes) {
			r := routes[started]
			started++
			wg.Go(func() {
				got, err := r.ask(ctx, request)
				outcomes <- outcome{got, r, err}
			})
			late = time.After(kdcLead)
		}
		select {
		case o := <-outcomes:
			if o.err == nil {
				return o.answer, nil
			}
			if failed++; first == nil {
				first = &o
			}
		case <-late:
		}
	}
	silent := failure("no KDC of the realm %s answers (%s: %v); check the KDC and its address in krb5.conf", realm, first.addr, first.err)
	silent.NoKDC = true
	return answer{}, silent.withCause(first.err)
}

// ask sends a request to one KDC. Its errors do not repeat the address.
func (r route) ask(ctx context.Context, request []byte) (answer, error) {
	reply, err := r.roundTrip(ctx, request)
	if sys, ok := errors.AsType[syscall.Errno](err); ok {
		return answer{}, sys
	}
	switch {
	case err != nil && ctx.Err() != nil:
		return answer{}, errors.New("timed out")
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
		return answer{}, errors.New("it closed the connection")
	case err != nil:
		return answer{}, err
	}
	var refused refusal
	if kindRefusal.decode(reply, &refused) != nil {
		return answer{reply: reply}, nil
	}
	if refused.Code == errorcode.KRB_ERR_RESPONSE_TOO_BIG || refused.Code == errorcode.KDC_ERR_SVC_UNAVAILABLE {
		return answer{}, errors.New(errorcode.Lookup(refused.Code))
	}
	return answer{refusal: &refused}, nil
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
		if _, err := conn.Write(request); err != nil {
			return nil, err
		}
		reply := make([]byte, 64<<10)
		n, err := conn.Read(reply)
		return reply[:n], err
	}
	head := binary.BigEndian.AppendUint32(nil, uint32(len(request)))
	if _, err := conn.Write(append(head, request...)); err != nil {
		return nil, err
	}
	if _, err := io.ReadFull(conn, head); err != nil {
		return nil, err
	}
	length := binary.BigEndian.Uint32(head)
	if length > maxAnswer {
		return nil, errors.New("it is no KDC")
	}
	reply := make([]byte, length)
	_, err = io.ReadFull(conn, reply)
	return reply, err
}
