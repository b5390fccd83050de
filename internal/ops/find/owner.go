package find

import (
	"context"
	"fmt"
	"net/netip"
	"strconv"
	"strings"

	"github.com/zooctl/zooctl/ops"
)

// ownerCondition selects ephemeral znodes by the session that owns them.
type ownerCondition struct {
	address  string // empty if the owner was given as a session ID
	sessions map[int64]bool
}

// Owner requires an ephemeral znode with a particular owner. text is either a session ID or a client's IP
// address, with an optional port. A session ID is read as decimal only if it is too long to be hexadecimal.
func (f *Filter) Owner(text string) error {
	o := ownerCondition{sessions: make(map[int64]bool)}
	id, err := strconv.ParseUint(strings.TrimPrefix(text, "0x"), 16, 64)
	if err != nil { // Kafka logs session IDs in decimal, which has too many digits to be read as hexadecimal
		id, err = strconv.ParseUint(text, 10, 64)
	}
	switch {
	case err == nil && id != 0:
		o.sessions[int64(id)] = true
	case isIPAddress(text):
		o.address = text
		f.ownersByAddress = append(f.ownersByAddress, o)
	default:
		return fmt.Errorf("expected the session ID (such as 0x1000a2b3c4d0001) or the IP address of the client that owns the ephemeral znodes, got %q", text)
	}

	f.wantsEphemeral = true
	f.statConditions = append(f.statConditions, func(s *ops.Stat) bool { return s.EphemeralOwner != 0 && o.sessions[s.EphemeralOwner] })
	return nil
}

// resolveOwnerAddresses asks the servers which sessions belong to the client addresses passed to
// [Filter.Owner].
func (f *Filter) resolveOwnerAddresses(ctx context.Context, conn *ops.Conn) error {
	if len(f.ownersByAddress) == 0 {
		return nil
	}
	clients, err := conn.Clients(ctx, f.AdminPort)
	for _, o := range f.ownersByAddress {
		for session, address := range clients {
			o.sessions[session] = address == o.address || hostOf(address) == hostOf(o.address+":")
		}
	}
	return err
}

// isIPAddress reports whether s is an IP address with an optional port.
func isIPAddress(s string) bool {
	_, err := netip.ParseAddr(s)
	if err != nil {
		_, err = netip.ParseAddrPort(s)
	}
	return err == nil
}

// hostOf returns the IP address in a client's HOST:PORT. Java may omit the brackets around an IPv6 address.
func hostOf(client string) netip.Addr {
	host, _ := netip.ParseAddr(strings.Trim(client[:max(0, strings.LastIndexByte(client, ':'))], "[]"))
	return host
}
