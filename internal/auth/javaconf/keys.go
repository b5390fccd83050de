package javaconf

import (
	"slices"
	"strings"
)

// zookeeperPrefix is the prefix of ZooKeeper's property keys. It is omitted in zoo.cfg.
const zookeeperPrefix = "zookeeper."

const keyJAAS = "java.security.auth.login.config"

// tlsKeys returns the TLS property keys that clients use, without the "zookeeper." prefix. Servers use most of them too.
func tlsKeys() []string {
	return []string{
		"ssl.keyStore.location", "ssl.keyStore.password", "ssl.keyStore.passwordPath", "ssl.keyStore.type",
		"ssl.client.keyStore.location", "ssl.client.keyStore.password", "ssl.client.keyStore.passwordPath", "ssl.client.keyStore.type",
		"ssl.trustStore.location", "ssl.trustStore.password", "ssl.trustStore.passwordPath", "ssl.trustStore.type",
		"ssl.protocol", "ssl.enabledProtocols", "ssl.ciphersuites", "ssl.crl", "ssl.ocsp", "ssl.hostnameVerification",
		"ssl.context.supplier.class", "ssl.clientAuth",
	}
}

// serverTrustKeys returns the keys of the trust store that only servers use, without the "zookeeper." prefix.
func serverTrustKeys() []string {
	return []string{
		"ssl.server.trustStore.location", "ssl.server.trustStore.password", "ssl.server.trustStore.passwordPath", "ssl.server.trustStore.type",
	}
}

// clientKeys returns the keys other than tlsKeys that affect a client, without the "zookeeper." prefix.
func clientKeys() []string {
	return []string{
		"client.secure", "ssl.endpoint.identification.algorithm", "fips-mode",
		"sasl.client", "sasl.clientconfig", "sasl.client.username", "sasl.client.canonicalize.hostname", "server.principal", "server.realm",
		"connect", "session.timeout.ms", "connection.timeout.ms", "set.acl", // specific to Kafka
	}
}

// ignoredKeys returns the keys that are safe to ignore because they affect neither a client's identity nor
// whom it trusts. They select Java classes, tune timers, or are meant for servers, which share JVMFLAGS with
// clients. The keys are lower-case and have no prefix.
func ignoredKeys() []string {
	return []string{
		"clientcnxnsocket", "ssl.sslprovider", "ssl.handshakedetectiontimeoutmillis", "kinit", "kerberos.minrelogintimems",
		"max.in.flight.requests", "sync.time.ms", "metadata.migration.enable",
		"ssl.authprovider", "ssl.clienthostnameverification", "sasl.serverconfig", "client.portunification", "client.certreload",
		"ssl.allowreversednslookup",         // zooctl does no reverse lookups here, which only makes verification stricter
		"sasl.client.allowreversednslookup", // only sasl.client.canonicalize.hostname changes the Kerberos service name
	}
}

// isIgnoredKey reports whether a client can safely ignore a key without the prefix.
func isIgnoredKey(key string) bool {
	lower := strings.ToLower(key)
	return slices.Contains(ignoredKeys(), lower) || slices.Contains(serverTrustKeys(), CanonicalKey(key)) || strings.HasPrefix(lower, "ssl.quorum.")
}

// jvmKeys returns the Java system properties outside the "zookeeper." namespace that affect a client.
func jvmKeys() []string {
	return []string{
		keyJAAS, "java.security.krb5.conf", "java.security.krb5.realm", "java.security.krb5.kdc", "sun.security.krb5.principal",
		"javax.net.ssl.trustStore", "javax.net.ssl.trustStorePassword", "javax.net.ssl.trustStoreType", "javax.net.ssl.keyStore",
		"jdk.tls.client.protocols", "jdk.tls.client.cipherSuites", "com.sun.net.ssl.checkRevocation", "java.security.properties",
		"jute.maxbuffer",
	}
}

// CanonicalKey converts an unprefixed key to ZooKeeper's spelling. Kafka writes keys in lower case and
// renames some. Unknown keys are returned unchanged.
func CanonicalKey(key string) string {
	lower := strings.ToLower(key)
	switch lower {
	case "ssl.client.enable":
		return "client.secure"
	case "ssl.enabled.protocols":
		return "ssl.enabledProtocols"
	case "ssl.cipher.suites":
		return "ssl.ciphersuites"
	case "ssl.crl.enable", "ssl.ocsp.enable":
		return strings.TrimSuffix(lower, ".enable")
	}

	for _, known := range slices.Concat(tlsKeys(), serverTrustKeys(), []string{"sasl.client.allowReverseDnsLookup"}) {
		if strings.EqualFold(known, key) {
			return known
		}
	}
	if slices.Contains(clientKeys(), lower) {
		return lower
	}
	return key
}

// IsClientKey reports whether a key in ZooKeeper's spelling, without the prefix, has an effect on clients.
func IsClientKey(key string) bool {
	return slices.Contains(tlsKeys(), key) || slices.Contains(clientKeys(), key)
}

// IsSecurityKey reports whether a key without the prefix is about TLS or SASL, even if it is misspelled.
func IsSecurityKey(key string) bool {
	group, _, _ := strings.Cut(strings.ToLower(key), ".")
	return group == "ssl" || group == "sasl" || group == "tls"
}

// clientKey returns the key under which [Client] stores the setting. A ZooKeeper key is converted to its
// canonical spelling without the prefix, and a key in jvmKeys is unchanged. The result is "" if the setting
// does not affect clients.
func (s Setting) clientKey() string {
	if slices.Contains(jvmKeys(), s.Key) {
		return s.Key
	}
	key, isZooKeeperKey := cutPrefix(s.Key)
	key = CanonicalKey(key)
	if isZooKeeperKey && IsClientKey(key) {
		return key
	}
	return ""
}

func (s Setting) isForClient() bool {
	_, isZooKeeperKey := cutPrefix(s.Key)
	return isZooKeeperKey || s.clientKey() != ""
}

// cutPrefix removes "zookeeper." from the start of key, ignoring case.
func cutPrefix(key string) (rest string, found bool) {
	if len(key) < len(zookeeperPrefix) || !strings.EqualFold(key[:len(zookeeperPrefix)], zookeeperPrefix) {
		return key, false
	}
	return key[len(zookeeperPrefix):], true
}
