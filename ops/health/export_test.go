package health

import (
	"context"
	"net/netip"
)

// ResolveTo gives every host name some addresses.
func (m *Monitor) ResolveTo(ips ...netip.Addr) {
	m.lookUp = func(context.Context, string) ([]netip.Addr, error) { return ips, nil }
}
