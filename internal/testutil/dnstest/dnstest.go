// Package dnstest runs a name server whose answers a test controls.
package dnstest

import (
	"context"
	"encoding/binary"
	"net"
	"net/netip"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"
)

// The types of address queries.
const TypeA, TypeAAAA = 1, 28

// TypeSRV is the type of a query for SRV records.
const TypeSRV = 33

// Zone describes the behaviour of a name server.
type Zone struct {
	Hosts    map[string][]string // addresses by name; other names do not exist
	SRV      map[string][]string // SRV records by name, each as HOST:PORT
	Delay    time.Duration
	Fail     bool   // answer SERVFAIL
	FailType uint16 // answer SERVFAIL to the queries of this type
	Silent   bool   // do not answer
}

// Server is a name server on UDP.
type Server struct {
	conn net.PacketConn
	mu   sync.Mutex
	zone Zone
}

// Listen serves zone at addr until the test finishes.
func Listen(t testing.TB, addr string, zone Zone) *Server {
	t.Helper()
	conn, err := net.ListenPacket("udp", addr)
	if err != nil {
		t.Fatalf("start the name server: %v", err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	s := &Server{conn: conn, zone: zone}
	go s.serve() // exits when conn is closed
	return s
}

// Install makes the whole process resolve names in zone. The test must not be parallel.
func Install(t testing.TB, zone Zone) *Server {
	t.Helper()
	s, usual := Listen(t, "127.0.0.1:0", zone), net.DefaultResolver
	net.DefaultResolver = &net.Resolver{PreferGo: true, Dial: func(ctx context.Context, _, _ string) (net.Conn, error) {
		return (&net.Dialer{Resolver: usual}).DialContext(ctx, "udp", s.conn.LocalAddr().String()) // a lookup may outlive the test
	}}
	t.Cleanup(func() { net.DefaultResolver = usual })
	return s
}

// Set replaces the zone.
func (s *Server) Set(zone Zone) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.zone = zone
}

func (s *Server) serve() {
	for {
		query := make([]byte, 1500)
		n, client, err := s.conn.ReadFrom(query)
		if err != nil {
			return
		}
		s.mu.Lock()
		zone := s.zone
		s.mu.Unlock()
		if !zone.Silent {
			time.AfterFunc(zone.Delay, func() { _, _ = s.conn.WriteTo(zone.answer(query[:n]), client) })
		}
	}
}

// answer answers a query with one question. RFC 1035, section 4.1, defines the format.
func (z Zone) answer(query []byte) []byte {
	const header, serverFailure, noSuchName = 12, 2, 3
	var labels []string
	end := header
	for ; query[end] != 0; end += 1 + int(query[end]) {
		labels = append(labels, string(query[end+1:end+1+int(query[end])]))
	}

	reply := query[:end+5]       // the question ends with the root label, a type and a class
	reply[2], reply[3] = 0x84, 0 // an authoritative response
	clear(reply[6:header])

	kind := binary.BigEndian.Uint16(query[end+1:])
	name := strings.Join(labels, ".")
	switch ips := z.Hosts[name]; {
	case z.Fail, z.FailType == kind:
		reply[3] = serverFailure
	case kind == TypeSRV && z.SRV[name] != nil:
		for _, server := range z.SRV[name] {
			data := srvData(server)
			reply[7]++
			reply = append(reply, 0xc0, header, 0, TypeSRV, 0, 1, 0, 0, 0, 0, 0, byte(len(data)))
			reply = append(reply, data...)
		}
	case ips == nil:
		reply[3] = noSuchName
	case kind == TypeA, kind == TypeAAAA:
		for _, text := range ips {
			if ip := netip.MustParseAddr(text); ip.Is4() == (kind == TypeA) {
				reply[7]++
				reply = append(reply, 0xc0, header, 0, byte(kind), 0, 1, 0, 0, 0, 0, 0, byte(ip.BitLen()/8))
				reply = append(reply, ip.AsSlice()...)
			}
		}
	}
	return reply
}

// srvData encodes HOST:PORT as the data of an SRV record. RFC 2782 defines the format.
func srvData(server string) []byte {
	host, digits, _ := strings.Cut(server, ":")
	port, _ := strconv.ParseUint(digits, 10, 16) // 0 if the port is missing

	priorityAndWeight := []byte{0, 0, 0, 0}
	data := binary.BigEndian.AppendUint16(priorityAndWeight, uint16(port))
	for label := range strings.FieldsFuncSeq(host, func(r rune) bool { return r == '.' }) {
		data = append(data, byte(len(label)))
		data = append(data, label...)
	}
	return append(data, 0)
}
