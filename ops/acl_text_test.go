package ops_test

import (
	"net"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/ops"
)

func TestParseACLAcceptsZooKeeperSyntax(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]wire.ACL{
		"world:anyone:r":           {Perms: wire.PermRead, Scheme: "world", ID: "anyone"},
		"world:anyone":             {Perms: wire.PermAll, Scheme: "world", ID: "anyone"},
		"auth::cdrwa":              {Perms: wire.PermAll, Scheme: "auth"},
		"digest:bob:aGFzaA==:rw":   {Perms: wire.PermRead | wire.PermWrite, Scheme: "digest", ID: "bob:aGFzaA=="},
		"digest:bob:aGFzaA==":      {Perms: wire.PermAll, Scheme: "digest", ID: "bob:aGFzaA=="},
		"ip:10.0.0.0/8:r":          {Perms: wire.PermRead, Scheme: "ip", ID: "10.0.0.0/8"},
		"ip:fe80::1":               {Perms: wire.PermAll, Scheme: "ip", ID: "fe80::1"},
		"ip:fe80::ad:cdrwa":        {Perms: wire.PermAll, Scheme: "ip", ID: "fe80::ad"},
		"x509:CN=a,O=b:c:d:cdrwa:": {Perms: wire.PermAll, Scheme: "x509", ID: "CN=a,O=b:c:d:cdrwa:"},
	} {
		got, err := ops.ParseACL(text)
		assert.NoError(t, err, "ParseACL, %s", text)
		assert.Equal(t, want, got, "ParseACL, %s", text)
	}

	for _, text := range []string{"", "bob", ":a:r", "ip:fe80::1:ad"} {
		_, err := ops.ParseACL(text)
		assert.ErrorIs(t, err, ops.ErrInvalidACL, "ParseACL(%q)", text)
	}
}

func TestParsersKeepTheIDOfAnAuthEntry(t *testing.T) {
	t.Parallel()
	want := wire.ACL{Scheme: "auth", ID: "bob", Perms: wire.PermRead}
	text := ops.FormatACL(want)

	got, err := ops.ParseACL(text)
	assert.NoError(t, err, "ParseACL(%q)", text)
	assert.Equal(t, want, got, "ParseACL(%q)", text)

	got, err = ops.ParseFormattedACL(text)
	assert.NoError(t, err, "ParseFormattedACL(%q)", text)
	assert.Equal(t, want, got, "ParseFormattedACL(%q)", text)
}

// FuzzParseACL checks that formatting and parsing an ACL entry returns the same entry.
func FuzzParseACL(f *testing.F) {
	for _, s := range []string{"world:anyone:cdrwa", "digest:a:b=:r", "ip:::1:r", "ip:fe80::ad", "auth::"} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, s string) {
		e, err := ops.ParseACL(s)
		if err != nil {
			return
		}
		again, err := ops.ParseACL(ops.FormatACL(e))
		assert.NoError(t, err, "round trip of %q", s)
		assert.Equal(t, e, again, "round trip of %q", s)
	})
}

func FuzzFormattedACLIsReadBack(f *testing.F) {
	for _, s := range []string{"world:anyone", "ip:::1", "ip:fe80::", "ip:fe80::ad", "ip:fe80::/64", "x509:CN=a:r:r"} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, s string) {
		e, err := ops.ParseFormattedACL(s + ":r")
		if err != nil || (e.Scheme == "ip" && !isAddressOrNetwork(e.ID)) {
			return
		}
		for e.Perms = range wire.PermAll + 1 {
			again, err := ops.ParseFormattedACL(ops.FormatACL(e))
			assert.NoError(t, err, "round trip of %+v", e)
			assert.Equal(t, e, again, "round trip of %+v", e)
		}
	})
}

func isAddressOrNetwork(s string) bool {
	_, _, err := net.ParseCIDR(s)
	return err == nil || net.ParseIP(s) != nil
}
