package zoocfg

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/zooctl/zooctl/internal/auth/javaconf"
)

// keySource describes how a setting must be given for Apache ZooKeeper to read it.
type keySource int

const (
	fileOnly       keySource = iota // only in zoo.cfg
	fileOrFlag                      // in zoo.cfg, or as -Dzookeeper.NAME
	unprefixedFlag                  // as -DNAME only
)

// keyDef describes a known configuration key. If set is nil, the key is ignored and ignoreReason explains why. A
// name that ends in * matches a prefix.
type keyDef struct {
	name         string
	from         keySource
	set          func(p *parser, value string) error
	ignoreReason string
}

// lookUpKey returns the definition of the configuration key with the given name, and reports whether the key
// is known.
func lookUpKey(name string) (keyDef, bool) {
	for _, table := range [][]keyDef{serverKeys, securityKeys, ignoredKeys} {
		for _, k := range table {
			if head, ok := strings.CutSuffix(k.name, "*"); k.name == name || (ok && strings.HasPrefix(name, head)) {
				return k, true
			}
		}
	}
	return keyDef{}, false
}

// isMembershipKey reports whether a key describes a member of the ensemble.
func isMembershipKey(name string) bool {
	return strings.HasPrefix(name, "server.") || strings.HasPrefix(name, "group") || strings.HasPrefix(name, "weight")
}

// serverKeys lists the supported settings that are not related to security.
var serverKeys = []keyDef{
	{name: "tickTime", set: func(p *parser, v string) error { return parseMillis(&p.cfg.TickTime, v) }},
	{name: "initLimit", set: func(p *parser, v string) error { return parseInt(&p.cfg.InitLimit, v) }},
	{name: "syncLimit", set: func(p *parser, v string) error { return parseInt(&p.cfg.SyncLimit, v) }},
	{name: "dataDir", set: func(p *parser, v string) error { return parseFileName(&p.cfg.DataDir, v) }},
	{name: "dataLogDir", set: func(p *parser, v string) error { return parseFileName(&p.cfg.LogDir, v) }},
	{name: "clientPort", set: func(p *parser, v string) error { return parsePort(&p.ports.client, v) }},
	{name: "clientPortAddress", set: func(p *parser, v string) error { return parseHost(&p.clientHosts.host, v) }},
	{name: "secureClientPort", set: func(p *parser, v string) error { return parsePort(&p.ports.secure, v) }},
	{name: "secureClientPortAddress", set: func(p *parser, v string) error { return parseHost(&p.clientHosts.secureHost, v) }},
	{name: "maxClientCnxns", set: func(p *parser, v string) error { return parseLimit(&p.cfg.MaxConns, v) }},
	{name: "maxCnxns", from: fileOrFlag, set: func(p *parser, v string) error { return parseLimit(&p.cfg.MaxTotal, v) }},
	{name: "minSessionTimeout", set: func(p *parser, v string) error { return parseInt(&p.sessionTimeouts.min, v) }},
	{name: "maxSessionTimeout", set: func(p *parser, v string) error { return parseInt(&p.sessionTimeouts.max, v) }},
	{name: "peerType", set: setPeerType},
	{name: "dynamicConfigFile", set: func(p *parser, v string) error { return parseFileName(&p.cfg.DynamicFile, v) }},
	{name: "standaloneEnabled", set: func(p *parser, v string) error { return parseStrictBool(&p.cfg.Standalone, v) }},
	{name: "reconfigEnabled", set: func(p *parser, v string) error { return parseStrictBool(&p.cfg.Reconfig, v) }},
	{name: "quorumListenOnAllIPs", set: func(p *parser, v string) error { return parseStrictBool(&p.cfg.ListenAll, v) }},
	{name: "zooctl.join", set: func(p *parser, v string) error { return parseStrictBool(&p.cfg.Join, v) }},
	{name: "zooctl.secretFile", set: func(p *parser, v string) error { return parseFileName(&p.cfg.SecretFile, v) }},
	{name: "snapCount", from: fileOrFlag, set: setSnapCount},
	{name: "globalOutstandingLimit", from: fileOrFlag, set: func(p *parser, v string) error { return parseInt(&p.cfg.MaxOutstanding, v) }},
	{name: "4lw.commands.whitelist", from: fileOrFlag, set: setFourLetterWords},
	{name: "admin.enableServer", from: fileOrFlag, set: func(p *parser, v string) error { return parseJavaBool(&p.cfg.Admin.Enabled, v) }},
	{
		name: "admin.serverPort",
		from: fileOrFlag,
		set: func(p *parser, v string) error {
			p.cfg.Admin.Given = true
			return parsePort(&p.cfg.Admin.Address.Port, v)
		},
	},
	{name: "admin.serverAddress", from: fileOrFlag, set: func(p *parser, v string) error { return parseHost(&p.cfg.Admin.Address.Host, v) }},
	{name: "admin.commandURL", from: fileOrFlag, set: setAdminPath},
	{name: "admin.snapshot.enabled", from: fileOrFlag, set: func(p *parser, v string) error { return parseNegatedJavaBool(&p.cfg.Admin.NoSnapshot, v) }},
	{name: "admin.restore.enabled", from: fileOrFlag, set: func(p *parser, v string) error { return parseNegatedJavaBool(&p.cfg.Admin.NoRestore, v) }},
	{name: "admin.rateLimiterIntervalInMS", from: fileOrFlag, set: setAdminInterval},
	{name: "metricsProvider.className", set: setMetrics},
	{name: "metricsProvider.httpPort", set: func(p *parser, v string) error { return parsePort(&p.metrics.port, v) }},
	{name: "metricsProvider.httpHost", set: func(p *parser, v string) error { return parseHost(&p.metrics.host, v) }},
	{name: "extendedTypesEnabled", from: fileOrFlag, set: func(p *parser, v string) error { return parseJavaBool(&p.cfg.ExtendedTypes, v) }},
	{name: "enforceQuota", from: fileOrFlag, set: func(p *parser, v string) error { return parseJavaBool(&p.cfg.EnforceQuota, v) }},
	{
		name: "forceSync",
		from: fileOrFlag,
		set: func(p *parser, v string) error {
			p.cfg.NoSync = v == "no" // any other value keeps fsync enabled
			return nil
		},
	},
	{name: "jute.maxbuffer", from: unprefixedFlag, set: setMaxFrame},
	{name: "readonlymode.enabled", from: unprefixedFlag, set: func(p *parser, v string) error { return parseJavaBool(&p.cfg.ReadOnly, v) }},
	{name: "zooctl.oldDates", from: unprefixedFlag, set: func(p *parser, v string) error { return parseJavaBool(&p.cfg.OldDates, v) }},
	{name: "znode.container.checkIntervalMs", from: unprefixedFlag, set: func(p *parser, v string) error { return parseMillis(&p.cfg.ContainerInterval, v) }},
	{name: "znode.container.maxNeverUsedIntervalMs", from: unprefixedFlag, set: setUnusedContainerAge},
	{
		name: "multiRead.maxOps",
		from: fileOrFlag,
		set: func(p *parser, v string) error {
			n, err := parseJavaLimit(v, 32)
			p.cfg.MaxMultiReadOps = int(n)
			return err
		},
	},
	{
		name: "multiRead.maxResponseBytes",
		from: fileOrFlag,
		set: func(p *parser, v string) (err error) {
			p.cfg.MaxMultiReadBytes, err = parseJavaLimit(v, 64)
			return err
		},
	},
	{
		name: "electionAlg",
		set: func(_ *parser, v string) error {
			return requireValue(v, "3", "Apache ZooKeeper has no other election algorithm either")
		},
	},
}

const noQuorumSASL = "SASL between servers is not supported; they authenticate with a shared secret, see zooctl.secretFile"

// securityKeys lists the settings for TLS, authentication and authorization.
var securityKeys = []keyDef{
	{name: "ssl.keyStore.location", from: fileOrFlag, set: func(p *parser, v string) error { return parseFileName(&p.cfg.TLS.Key.Location, v) }},
	{name: "ssl.keyStore.type", from: fileOrFlag, set: func(p *parser, v string) error { return parseString(&p.cfg.TLS.Key.Type, v) }},
	{name: "ssl.keyStore.password", from: fileOrFlag, set: func(p *parser, v string) error { return parseString(&p.cfg.TLS.Key.Password, v) }},
	{name: "ssl.keyStore.passwordPath", from: fileOrFlag, set: func(p *parser, v string) error { return parseFileName(&p.passwordFiles.key, v) }},
	{name: "ssl.trustStore.location", from: fileOrFlag, set: func(p *parser, v string) error { return parseFileName(&p.cfg.TLS.Trust.Location, v) }},
	{name: "ssl.trustStore.type", from: fileOrFlag, set: func(p *parser, v string) error { return parseString(&p.cfg.TLS.Trust.Type, v) }},
	{name: "ssl.trustStore.password", from: fileOrFlag, set: func(p *parser, v string) error { return parseString(&p.cfg.TLS.Trust.Password, v) }},
	{name: "ssl.trustStore.passwordPath", from: fileOrFlag, set: func(p *parser, v string) error { return parseFileName(&p.passwordFiles.trust, v) }},
	{name: "ssl.server.trustStore.location", from: fileOrFlag, set: func(p *parser, v string) error { return parseString(&p.serverTrust.store.Location, v) }},
	{name: "ssl.server.trustStore.type", from: fileOrFlag, set: func(p *parser, v string) error { return parseString(&p.serverTrust.store.Type, v) }},
	{name: "ssl.server.trustStore.password", from: fileOrFlag, set: func(p *parser, v string) error { return parseString(&p.serverTrust.store.Password, v) }},
	{name: "ssl.server.trustStore.passwordPath", from: fileOrFlag, set: func(p *parser, v string) error { return parseString(&p.serverTrust.passwordFile, v) }},
	{name: "ssl.clientAuth", from: fileOrFlag, set: setClientAuth},
	{name: "ssl.protocol", from: fileOrFlag, set: func(p *parser, v string) error { return setListIfEmpty(&p.cfg.TLS.Protocols, v) }},
	{name: "jdk.tls.server.protocols", from: unprefixedFlag, set: func(p *parser, v string) error { return setListIfEmpty(&p.cfg.TLS.Protocols, v) }},
	{name: "jdk.tls.server.cipherSuites", from: unprefixedFlag, set: func(p *parser, v string) error { return setListIfEmpty(&p.cfg.TLS.Ciphers, v) }},
	{name: "client.certReload", from: fileOrFlag, set: func(p *parser, v string) error { return parseJavaBool(&p.cfg.TLS.Reload, v) }},
	{name: "fips-mode", from: fileOrFlag, set: func(p *parser, v string) error { return parseJavaBool(&p.fips, v) }},
	{name: "allowSaslFailedClients", from: fileOrFlag, set: func(p *parser, v string) error { return parseJavaBool(&p.cfg.SASLOptional, v) }},
	{
		name: "ssl.enabledProtocols",
		from: fileOrFlag,
		set: func(p *parser, v string) error {
			p.cfg.TLS.Protocols = splitList(v)
			return nil
		},
	},
	{
		name: "ssl.ciphersuites",
		from: fileOrFlag,
		set: func(p *parser, v string) error {
			p.cfg.TLS.Ciphers = splitList(v)
			return nil
		},
	},
	{name: "ssl.crl", from: fileOrFlag, set: rejectIfTrue("revocation lists are not supported")},
	{name: "com.sun.net.ssl.checkRevocation", from: unprefixedFlag, set: rejectIfTrue("revocation lists are not supported")},
	{name: "ssl.ocsp", from: fileOrFlag, set: rejectIfTrue("OCSP is not supported")},
	{name: "ssl.clientHostnameVerification", from: fileOrFlag, set: rejectIfTrue("verifying the host names of clients is not supported")},
	{
		name: "ssl.authProvider",
		from: fileOrFlag,
		set: func(_ *parser, v string) error {
			return requireValue(v, "x509", "only the subject of a certificate can be the identity")
		},
	},
	{name: "ssl.context.supplier.class", from: fileOrFlag, set: rejectAlways("Java classes are not supported")},
	{name: "client.portUnification", from: fileOrFlag, set: rejectIfTrue("a port serves clients either with or without TLS: use secureClientPort for TLS")},
	{name: "sslQuorum", set: rejectIfTrue("TLS between servers is not supported; they authenticate with a shared secret, see zooctl.secretFile")},
	{name: "portUnification", set: rejectIfTrue("TLS between servers is not supported; they authenticate with a shared secret, see zooctl.secretFile")},
	{name: "quorum.auth.enableSasl", set: rejectIfTrue(noQuorumSASL)},
	{name: "quorum.auth.learnerRequireSasl", set: rejectIfTrue(noQuorumSASL)},
	{name: "quorum.auth.serverRequireSasl", set: rejectIfTrue(noQuorumSASL)},
	{name: "oraclePath", set: rejectAlways("oracle quorums are not supported")},
	{name: "authProvider.*", from: fileOrFlag, set: setAuthProvider},
	{name: "DigestAuthenticationProvider.superDigest", from: fileOrFlag, set: setSuperDigest},
	{name: "DigestAuthenticationProvider.enabled", from: fileOrFlag, set: rejectIfFalse("the digest scheme is always enabled")},
	{
		name: "DigestAuthenticationProvider.digestAlg",
		from: fileOrFlag,
		set: func(_ *parser, v string) error {
			return requireValue(v, "SHA1", "it is the default")
		},
	},
	{name: "SASLAuthenticationProvider.superPassword", from: fileOrFlag, set: rejectAlways("set the superuser in DigestAuthenticationProvider.superDigest")},
	{name: "X509AuthenticationProvider.superUser", from: fileOrFlag, set: rejectAlways("set the superuser in DigestAuthenticationProvider.superDigest")},
	{name: "superUser", from: fileOrFlag, set: addSuperUser},
	{name: "superUser.*", from: fileOrFlag, set: addSuperUser},
	{name: "letAnySaslUserDoX", from: fileOrFlag, set: rejectAlways("set the superuser in DigestAuthenticationProvider.superDigest")},
	{name: "IPAuthenticationProvider.usexforwardedfor", from: fileOrFlag, set: rejectIfTrue("the AdminServer's commands do not check the ip identity")},
	{
		name: "skipACL",
		from: fileOrFlag,
		set: func(p *parser, v string) error {
			p.cfg.SkipACL = v == "yes" // any other value keeps ACL checks enabled
			return nil
		},
	},
	{name: "enforce.auth.enabled", from: fileOrFlag, set: rejectIfTrue("refusing sessions without an identity is not supported")},
	{name: "sessionRequireClientSASLAuth", from: fileOrFlag, set: rejectIfTrue("refusing sessions without SASL is not supported")},
	{name: "ensembleAuthName", from: fileOrFlag, set: rejectAlways("the ensemble authentication scheme is not supported")},
	{name: "sasl.serverconfig", from: fileOrFlag, set: func(p *parser, v string) error { return parseString(&p.jaasSection, v) }},
	{name: "requireKerberosConfig", from: fileOrFlag, set: rejectIfTrue("Kerberos is not supported")},
	{
		name: "java.security.auth.login.config",
		from: unprefixedFlag,
		set: func(p *parser, v string) (err error) {
			p.jaasFile, err = javaconf.JAASFile(v)
			return err
		},
	},
	{name: "snapshot.trust.empty", from: fileOrFlag, ignoreReason: "a log without its snapshot is never trusted"},
}

// Parsers for value types

var errNumber = errors.New("it is not a number in the allowed range")

func parseInt(n *int, v string) error {
	i, err := strconv.ParseInt(v, 10, 32)
	if err != nil {
		return errNumber
	}
	*n = int(i)
	return nil
}

func parseLimit(n *int, v string) error {
	if err := parseInt(n, v); err != nil {
		return err
	}
	*n = max(*n, 0) // zero or a negative number removes the limit
	return nil
}

// errIgnoredNumber causes a warning instead of a failure.
var errIgnoredNumber = errors.New("not a number in the allowed range")

// parseJavaLimit parses a limit that Apache ZooKeeper reads with Integer.getInteger or Long.getLong. Those methods accept
// hexadecimal numbers and ignore an invalid value. Zero or a negative number removes the limit.
func parseJavaLimit(v string, bits int) (int64, error) {
	n, err := strconv.ParseInt(v, 0, bits)
	if err != nil {
		return 0, errIgnoredNumber
	}
	return max(n, 0), nil
}

// parseMillis parses a duration in milliseconds.
func parseMillis(d *time.Duration, v string) error {
	var n int
	if err := parseInt(&n, v); err != nil {
		return err
	}
	*d = time.Duration(n) * time.Millisecond
	return nil
}

func parsePort(n *int, v string) error {
	if err := parseInt(n, v); err != nil || *n < 0 || *n > 65535 {
		return errors.New("expected a port from 0 to 65535")
	}
	return nil
}

func parseString(s *string, v string) error {
	*s = v
	return nil
}

// parseHost parses a host name or address. An IPv6 address may be in brackets, as in a URL.
func parseHost(s *string, v string) error {
	if inner, ok := strings.CutPrefix(v, "["); ok && strings.HasSuffix(inner, "]") {
		v = strings.TrimSuffix(inner, "]")
	}
	return parseString(s, v)
}

func parseFileName(s *string, v string) error {
	if v == "" {
		return errors.New("the value is not a file name")
	}
	return parseString(s, v)
}

// parseStrictBool accepts only "true" or "false", in any case. It is used for the keys that Apache ZooKeeper
// validates.
func parseStrictBool(b *bool, v string) error {
	switch strings.ToLower(v) {
	case "true":
		*b = true
	case "false":
		*b = false
	default:
		return errors.New("expected true or false")
	}
	return nil
}

// parseJavaBool parses v like Java's Boolean.parseBoolean: any value other than "true", in any case, is
// false.
func parseJavaBool(b *bool, v string) error {
	*b = strings.EqualFold(v, "true")
	return nil
}

// parseNegatedJavaBool is like parseJavaBool but stores the opposite value.
func parseNegatedJavaBool(b *bool, v string) error {
	*b = !strings.EqualFold(v, "true")
	return nil
}

func setAdminInterval(p *parser, v string) error {
	d := &p.cfg.Admin.Interval
	if err := parseMillis(d, v); err != nil {
		return err
	}
	if *d == 0 {
		*d = -1 // 0 means no limit in zoo.cfg, but would select the default in Admin.Interval
	}
	return nil
}

func requireValue(v, want, why string) error {
	if v != want {
		return fmt.Errorf("only %s is supported: %s", want, why)
	}
	return nil
}

// rejectAlways returns a setter for an unsupported key. It fails with the given explanation for every value.
func rejectAlways(why string) func(*parser, string) error {
	return func(*parser, string) error { return errors.New("refused: " + why) }
}

func rejectIfTrue(why string) func(*parser, string) error {
	return func(_ *parser, v string) error {
		if strings.EqualFold(v, "true") {
			return errors.New("refused: " + why)
		}
		return nil
	}
}

func rejectIfFalse(why string) func(*parser, string) error {
	return func(_ *parser, v string) error {
		if !strings.EqualFold(v, "true") {
			return errors.New("refused: " + why)
		}
		return nil
	}
}

// splitList splits a comma-separated list and drops empty elements.
func splitList(v string) []string {
	var words []string
	for w := range strings.SplitSeq(v, ",") {
		w = strings.TrimSpace(w)
		if w != "" {
			words = append(words, w)
		}
	}
	return words
}

// setListIfEmpty parses a list into words, unless a more specific key has already set it.
func setListIfEmpty(words *[]string, v string) error {
	if len(*words) == 0 {
		*words = splitList(v)
	}
	return nil
}

// Keys with parsers of their own

func setPeerType(p *parser, v string) error {
	switch strings.ToLower(v) {
	case "observer":
		p.cfg.Observer = true
	case "participant":
		p.cfg.Observer = false
	default:
		return errors.New("expected participant or observer")
	}
	return nil
}

func setSnapCount(p *parser, v string) error {
	var n int
	if err := parseInt(&n, v); err != nil {
		return err
	}
	p.cfg.SnapCount = uint64(max(n, 2)) // Apache ZooKeeper also raises smaller values to 2
	return nil
}

func setMaxFrame(p *parser, v string) error {
	n, err := strconv.ParseInt(v, 0, 32)
	if err != nil || n < 1 {
		return errors.New("expected a number of bytes from 1 to 2147483647")
	}
	p.cfg.MaxFrame = int(n)
	return nil
}

func setUnusedContainerAge(p *parser, v string) error {
	const longest = math.MaxInt64 / int64(time.Millisecond)
	millis, err := parseJavaLimit(v, 64)
	p.cfg.UnusedContainerAge = time.Duration(min(millis, longest)) * time.Millisecond
	return err
}

func setFourLetterWords(p *parser, v string) error {
	p.cfg.Words = splitList(v)
	if slices.Contains(p.cfg.Words, "*") {
		p.cfg.Words = []string{"*"}
		return nil
	}
	p.cfg.Words = append(p.cfg.Words, "srvr") // always on: zkServer.sh depends on it
	return nil
}

func setAdminPath(p *parser, v string) error {
	if !strings.HasPrefix(v, "/") || len(v) < 2 {
		return errors.New("expected a path that begins with /")
	}
	return parseString(&p.cfg.Admin.Path, strings.TrimSuffix(v, "/"))
}

func setMetrics(p *parser, v string) error {
	switch v {
	case "org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider",
		"org.apache.zookeeper.metrics.impl.DefaultMetricsProvider",
		"org.apache.zookeeper.metrics.impl.NullMetricsProvider":
		return parseString(&p.metrics.class, v)
	}
	return errors.New("refused: Java classes are not supported, except org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider")
}

func setClientAuth(p *parser, v string) error {
	v = strings.ToLower(v)
	switch v {
	case "need", "want", "none":
		return parseString(&p.cfg.TLS.Auth, v)
	}
	return errors.New("expected one of need, want or none")
}

func setAuthProvider(_ *parser, v string) error {
	head, name := v[:strings.LastIndex(v, ".")+1], v[strings.LastIndex(v, ".")+1:]
	if head == "org.apache.zookeeper.server.auth." {
		switch name {
		case "SASLAuthenticationProvider", "X509AuthenticationProvider", "DigestAuthenticationProvider", "IPAuthenticationProvider":
			return nil // built in
		}
	}
	return errors.New("Java classes are not supported")
}

func addSuperUser(p *parser, v string) error {
	if v != "" { // an empty name means no user, as in Apache ZooKeeper
		p.cfg.SASLSupers = append(p.cfg.SASLSupers, v)
	}
	return nil
}

func setSuperDigest(p *parser, v string) error {
	name, hash, ok := strings.Cut(v, ":")
	if !ok || name == "" || hash == "" {
		return errors.New("expected NAME:HASH")
	}
	return parseString(&p.cfg.SuperDigest, v)
}
