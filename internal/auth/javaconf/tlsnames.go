package javaconf

import (
	"crypto/tls"
	"fmt"
	"slices"
	"strings"
)

// TLSVersion converts a name such as "TLSv1.3" or "1.3" to a crypto/tls version constant.
func TLSVersion(name string) (version uint16, known bool) {
	version, known = map[string]uint16{
		"1": tls.VersionTLS10, "1.1": tls.VersionTLS11, "1.2": tls.VersionTLS12, "1.3": tls.VersionTLS13,
	}[strings.TrimPrefix(name, "TLSv")]
	return version, known
}

// ClientTLSVersions parses a list of TLS versions and returns those that zooctl's client supports. An empty
// list means unrestricted.
func ClientTLSVersions(list string) ([]uint16, error) {
	var versions []uint16
	for _, name := range splitNames(list) {
		version, known := TLSVersion(name)
		if !known && !strings.HasPrefix(name, "SSLv") {
			return nil, fmt.Errorf("%.40q is not a TLS version: expected TLSv1.2 or TLSv1.3", name)
		}
		if version >= tls.VersionTLS12 {
			versions = append(versions, version)
		}
	}

	if list != "" && len(versions) == 0 {
		return nil, fmt.Errorf("%.40q is not supported: expected TLSv1.2 or TLSv1.3", list)
	}
	return versions, nil
}

// Cipher returns the crypto/tls ID of the cipher suite with the given IANA name.
func Cipher(name string) (id uint16, known bool) {
	for _, suite := range slices.Concat(tls.CipherSuites(), tls.InsecureCipherSuites()) {
		if suite.Name == name {
			return suite.ID, true
		}
	}
	return 0, false
}

// ClientCiphers parses a list of cipher suites and returns those that Go implements. Skipping the others is
// safe, since offering fewer suites still respects the list. An empty list means unrestricted.
func ClientCiphers(list string) ([]uint16, error) {
	var ids []uint16
	for _, name := range splitNames(list) {
		if id, known := Cipher(name); known {
			ids = append(ids, id)
		}
	}
	if list != "" && len(ids) == 0 {
		return nil, fmt.Errorf("%.80q has no supported cipher suite, such as TLS_AES_128_GCM_SHA256", list)
	}
	return ids, nil
}

func splitNames(list string) []string { return strings.Fields(strings.ReplaceAll(list, ",", " ")) }
