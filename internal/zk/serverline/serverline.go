// Package serverline reads the lines that describe the servers of an ensemble, in zoo.cfg, in
// /zookeeper/config and in a reconfig request:
//
//	server.ID=HOST:PORT:ELECTION[:ROLE][|…][;[HOST:]CLIENTPORT[;[HOST:]TLSPORT]]
//
// An IPv6 address is in brackets.
package serverline

import (
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"

	"github.com/zooctl/zooctl/internal/text/errtext"
)

// Prefix starts the key of a server's line.
const Prefix = "server."

var (
	// ErrSyntax means that a server line has too few or too many colon-separated fields.
	ErrSyntax = errors.New("expected HOST:PORT:ELECTION[:participant|observer][;[CLIENTHOST:]CLIENTPORT]")
	// ErrPortRange means that a port is outside 0 to 65535. Apache ZooKeeper returns a different error code
	// for this than for other syntax errors.
	ErrPortRange = errors.New("port out of range")
)

// Server is the parsed value of a server.ID line.
type Server struct {
	Peers          []Peer   // at least one, all with the same role
	Client, Secure *Address // nil if the line has none
}

// Peer is an address at which the other servers reach a server.
type Peer struct {
	Host           string
	Port, Election int
	Observer       bool
}

// Address is where clients connect.
type Address struct {
	Host    string
	HasHost bool // false for a bare port
	Port    int
}

// Parse parses and validates the part of a server line after the "=".
func Parse(value string) (Server, error) {
	var s Server
	peers, clients, _ := strings.Cut(value, ";")
	for text := range strings.SplitSeq(peers, "|") {
		peer, err := parsePeer(text)
		if err != nil {
			return s, err
		}
		s.Peers = append(s.Peers, peer)
		if peer.Observer != s.Peers[0].Observer {
			return s, errors.New("the server's addresses have different roles")
		}
	}

	plain, secure, _ := strings.Cut(clients, ";")
	var err error
	if s.Client, err = parseAddress(plain); err != nil {
		return s, err
	}
	s.Secure, err = parseAddress(secure)
	return s, err
}

func parsePeer(text string) (Peer, error) {
	text, observer, hasRole := cutRole(text)
	parts := splitHost(text)
	if len(parts) < 3 || len(parts) > 4 || (len(parts) == 4 && hasRole) {
		return Peer{}, ErrSyntax
	}
	if parts[1] == parts[2] {
		return Peer{}, errors.New("a server's quorum port and election port must differ")
	}

	port, err := parsePort(parts[1])
	if err != nil {
		return Peer{}, err
	}
	election, err := parsePort(parts[2])
	if err != nil {
		return Peer{}, err
	}

	if len(parts) == 4 {
		return Peer{}, fmt.Errorf("%q is neither participant nor observer", parts[3])
	}
	return Peer{Host: parts[0], Port: port, Election: election, Observer: observer}, nil
}

// cutRole removes a final ":participant" or ":observer".
func cutRole(text string) (rest string, observer, found bool) {
	colon := strings.LastIndexByte(text, ':')
	role := strings.ToLower(strings.TrimSpace(text[colon+1:]))
	if colon < 0 || (role != "observer" && role != "participant") {
		return text, false, false
	}
	return text[:colon], role == "observer", true
}

func parseAddress(text string) (*Address, error) {
	if text == "" {
		return nil, nil
	}
	switch parts := splitHost(text); len(parts) {
	case 1:
		port, err := parsePort(parts[0])
		return &Address{Port: port}, err
	case 2:
		port, err := parsePort(parts[1])
		return &Address{Host: parts[0], HasHost: true, Port: port}, err
	}
	return nil, ErrSyntax
}

func parsePort(text string) (int, error) {
	n, err := strconv.ParseInt(text, 10, 32)
	switch {
	case err != nil:
		return 0, fmt.Errorf("%q is not a port", text)
	case n < 0 || n > math.MaxUint16:
		return 0, errtext.New(ErrPortRange, "%q is not a port", text)
	}
	return int(n), nil
}

// splitHost splits at the colons outside brackets. It returns nil if no colon follows the brackets.
func splitHost(text string) []string {
	if !strings.HasPrefix(text, "[") {
		return strings.Split(text, ":")
	}
	host, rest, _ := strings.Cut(text[1:], "]")
	rest, ok := strings.CutPrefix(rest, ":")
	if !ok {
		return nil
	}
	return append([]string{host}, strings.Split(rest, ":")...)
}

// Line is a server.ID line whose addresses have not been parsed or validated.
type Line struct {
	ID       int64
	Peer     string // without the role
	Observer bool
	Client   string // everything after the first semicolon
}

// SplitConfig returns the servers and the version from the content of /zookeeper/config. It does not validate
// addresses, so it works for any server implementation.
func SplitConfig(config string) (servers []Line, version string) {
	for line := range strings.Lines(config) {
		key, value, _ := strings.Cut(strings.TrimSpace(line), "=")
		if key == "version" {
			version = value
		}

		number, ok := strings.CutPrefix(key, Prefix)
		id, err := strconv.ParseInt(number, 10, 64)
		if !ok || err != nil {
			continue
		}
		peer, client, _ := strings.Cut(value, ";")
		peer, observer, _ := cutRole(peer)
		servers = append(servers, Line{ID: id, Peer: peer, Observer: observer, Client: client})
	}
	return servers, version
}

// ClientAddresses returns a configuration's version and its comma-separated plaintext client addresses.
func ClientAddresses(config string) (version, addresses string) {
	servers, version := SplitConfig(config)
	var all []string
	for _, s := range servers {
		if plaintext, _, _ := strings.Cut(s.Client, ";"); plaintext != "" {
			all = append(all, plaintext)
		}
	}
	return version, strings.Join(all, ",")
}
