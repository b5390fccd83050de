package server

import (
	"context"
	"crypto/tls"
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/hex"
	"slices"
	"strings"

	"github.com/zooctl/zooctl/internal/wire"
)

// handshakeTLS performs the TLS handshake within the connection's current deadline, and reports whether it
// succeeded. A verified client certificate becomes an x509 identity. For a plaintext connection it returns
// true.
func (c *conn) handshakeTLS() bool {
	t, ok := c.nc.(*tls.Conn)
	if !ok {
		return true
	}

	if err := t.HandshakeContext(context.Background()); err != nil {
		c.s.refusals.Log(c.nc.RemoteAddr(), err)
		return false
	}

	if chain := t.ConnectionState().VerifiedChains; len(chain) > 0 && len(chain[0]) > 0 {
		return c.addIdentities(wire.Identity{Scheme: schemeX509, ID: distinguishedName(chain[0][0].RawSubject)})
	}
	return true
}

// distinguishedName formats a DER-encoded certificate subject like Java's X500Principal (RFC 2253). The
// components appear in reverse order. Well-known attributes use their short names, and other attributes are
// written as an OID and a hexadecimal value.
func distinguishedName(raw []byte) string {
	var rdns pkix.RDNSequence
	if _, err := asn1.Unmarshal(raw, &rdns); err != nil {
		return ""
	}

	var parts []string
	for _, rdn := range slices.Backward(rdns) {
		var set []string
		for _, a := range rdn {
			set = append(set, formatDNAttribute(a))
		}
		parts = append(parts, strings.Join(set, "+"))
	}
	return strings.Join(parts, ",")
}

func formatDNAttribute(a pkix.AttributeTypeAndValue) string {
	names := map[string]string{
		"2.5.4.3": "CN", "2.5.4.7": "L", "2.5.4.8": "ST", "2.5.4.10": "O", "2.5.4.11": "OU", "2.5.4.6": "C", "2.5.4.9": "STREET",
		"0.9.2342.19200300.100.1.25": "DC", "0.9.2342.19200300.100.1.1": "UID",
	}

	text, isText := a.Value.(string)
	name, known := names[a.Type.String()]
	if !known || !isText {
		der, _ := asn1.Marshal(a.Value) // cannot fail for a decoded value
		return a.Type.String() + "=#" + hex.EncodeToString(der)
	}

	var b strings.Builder
	for i, r := range text {
		edge := (r == ' ' && (i == 0 || i == len(text)-1)) || (r == '#' && i == 0)
		if edge || strings.ContainsRune(`,+"\<>;`, r) {
			b.WriteByte('\\')
		}
		b.WriteRune(r)
	}
	return name + "=" + b.String()
}
