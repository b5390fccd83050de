package ops

import (
	"net/netip"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

// The scorecard uses IP addresses, so it does not cover a connection string with a single name.
func TestDualStackNameCountsAsOneHost(t *testing.T) {
	t.Parallel()
	for addresses, want := range map[string]bool{
		"127.0.0.1":               false,
		"127.0.0.1 ::1":           false,
		"::1 127.0.0.1":           false,
		"127.0.0.1 127.0.0.2":     true,
		"127.0.0.1 ::1 127.0.0.2": true,
		"::1 127.0.0.1 127.0.0.2": true,
	} {
		var ips []netip.Addr
		for address := range strings.FieldsSeq(addresses) {
			ips = append(ips, netip.MustParseAddr(address))
		}
		assert.Equal(t, want, hasSeveralHosts(ips), "hasSeveralHosts(%s)", addresses)
	}
}
