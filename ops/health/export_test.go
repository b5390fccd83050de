package health

import (
	"context"
	"net/netip"
)

// ResolveTo makes the monitor resolve every host name to ips.
func (m *Monitor) ResolveTo(ips ...netip.Addr) {
	m.lookUp = func(context.Context, string) ([]netip.Addr, error) { return ips, nil }
}
