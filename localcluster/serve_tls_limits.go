package localcluster

import (
	"crypto/tls"
	"fmt"
	"slices"

	"github.com/zooctl/zooctl/internal/auth/javaconf"
	"github.com/zooctl/zooctl/internal/server/zoocfg"
)

// limitTLS restricts the secure port to the configured versions and cipher suites.
func limitTLS(c *tls.Config, z zoocfg.TLS) error {
	versions, err := parseTLSVersions(z.Protocols)
	if err != nil {
		return err
	}

	for _, name := range z.Ciphers {
		id, known := javaconf.Cipher(name)
		if !known {
			return fmt.Errorf("%w: ssl.ciphersuites: %s is not supported", ErrConfig, name)
		}
		c.CipherSuites = append(c.CipherSuites, id)
	}

	suites := c.CipherSuites
	versions = slices.DeleteFunc(versions, func(v uint16) bool { return len(suites) > 0 && !supportsVersion(v, suites) })
	if len(versions) == 0 {
		return fmt.Errorf("%w: ssl.ciphersuites has no suite for an enabled protocol; TLSv1.3 needs TLS_AES_128_GCM_SHA256", ErrConfig)
	}
	c.MinVersion = slices.Min(versions)
	c.MaxVersion = slices.Max(versions)

	// Go enables every version in this range and every TLS 1.3 suite, so enforce the exact lists on each
	// handshake.
	c.VerifyConnection = func(s tls.ConnectionState) error {
		if !slices.Contains(versions, s.Version) || (len(suites) > 0 && !slices.Contains(suites, s.CipherSuite)) {
			return fmt.Errorf("%s with %s is not enabled", tls.VersionName(s.Version), tls.CipherSuiteName(s.CipherSuite))
		}
		return nil
	}
	return nil
}

// parseTLSVersions converts Java protocol names to TLS versions. An empty list or plain "TLS" means 1.2 and
// 1.3.
func parseTLSVersions(names []string) ([]uint16, error) {
	var versions []uint16
	for _, name := range names {
		version, known := javaconf.TLSVersion(name)
		switch {
		case known:
			versions = append(versions, version)
		case name != "TLS":
			return nil, fmt.Errorf("%w: ssl.enabledProtocols: %s is not supported: expected TLSv1.2 or TLSv1.3", ErrConfig, name)
		}
	}

	if len(versions) == 0 {
		return []uint16{tls.VersionTLS12, tls.VersionTLS13}, nil
	}
	return versions, nil
}

// supportsVersion reports whether the server can negotiate version using only the given suites. TLS 1.3
// suites are not configurable in Go, so the list must include the suite that Go prefers.
func supportsVersion(version uint16, suites []uint16) bool {
	if version == tls.VersionTLS13 {
		return slices.Contains(suites, tls.TLS_AES_128_GCM_SHA256)
	}
	return slices.ContainsFunc(slices.Concat(tls.CipherSuites(), tls.InsecureCipherSuites()), func(s *tls.CipherSuite) bool {
		return slices.Contains(suites, s.ID) && slices.Contains(s.SupportedVersions, version)
	})
}
