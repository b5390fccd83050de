package javaconf

import (
	"cmp"
	"slices"
	"strings"

	"github.com/zooctl/zooctl/internal/auth/keystore"
)

// TLS holds a client's TLS settings.
type TLS struct {
	Key, Trust        Store
	AnyName           bool   // the host name in a server's certificate is not checked
	Versions, Ciphers string // lists for ClientTLSVersions and ClientCiphers; "" means unrestricted
}

// Store describes a key store or trust store. File is "" if none is configured.
type Store struct {
	File, Type   string
	Password     string
	PasswordFile string // takes precedence over Password
}

// Secure reports whether the settings turn TLS on.
func (c *Client) Secure() (bool, error) { return c.boolean("client.secure", false) }

// UnusedTLS returns an error if TLS options are set but zookeeper.client.secure is not, in which case Java
// ignores the options.
func (c *Client) UnusedTLS() error {
	if _, decided := c.byName["client.secure"]; decided {
		return nil
	}
	for _, name := range tlsKeys() {
		if s := c.byName[name]; s.Value != "" && name != "ssl.clientAuth" {
			return s.errorf("TLS is off without %sclient.secure=true", zookeeperPrefix)
		}
	}
	return nil
}

// TLS returns the settings of a client that has TLS turned on.
func (c *Client) TLS() (t TLS, err error) {
	if err := c.rejectUnsupportedTLS(); err != nil {
		return t, err
	}

	// The client's own key store replaces the shared one as a whole, including its type and password.
	keyStore := "ssl.keyStore."
	if c.byName["ssl.client.keyStore.location"].Value != "" {
		keyStore = "ssl.client.keyStore."
	}
	if t.Key, err = c.storeWithPrefix(keyStore); err != nil {
		return t, err
	}
	if s := c.firstSet("javax.net.ssl.keyStore"); s.Value != "" && t.Key.File == "" {
		c.warn(s, "no effect, as in Java: %sssl.keyStore.location sets the client's key store", zookeeperPrefix)
	}

	if t.Trust, err = c.storeWithPrefix("ssl.trustStore."); err != nil {
		return t, err
	}
	if t.Trust.File == "" {
		t.Trust, err = c.storeFromKeys("javax.net.ssl.trustStore", "javax.net.ssl.trustStoreType", "javax.net.ssl.trustStorePassword", "")
	}
	if err != nil {
		return t, err
	}

	if t.AnyName, err = c.skipsHostnameCheck(); err != nil {
		return t, err
	}

	if s := c.firstSet("ssl.enabledProtocols", "jdk.tls.client.protocols", "ssl.protocol"); s.Value != "TLS" {
		t.Versions = s.Value
		if _, err := ClientTLSVersions(s.Value); err != nil {
			return t, s.errorf("%v", err)
		}
	}

	s := c.firstSet("ssl.ciphersuites", "jdk.tls.client.cipherSuites")
	t.Ciphers = s.Value
	if _, err := ClientCiphers(s.Value); err != nil {
		return t, s.errorf("%v", err)
	}

	return t, nil
}

func (c *Client) rejectUnsupportedTLS() error {
	for _, name := range []string{"ssl.crl", "ssl.ocsp", "com.sun.net.ssl.checkRevocation"} {
		on, err := c.boolean(name, false)
		if err != nil {
			return err
		}
		if on {
			return c.byName[name].errorf("checking for revoked certificates is not supported: set it to false to skip the check")
		}
	}

	if s := c.firstSet("ssl.context.supplier.class"); s.Value != "" {
		return s.errorf("Java classes are not supported: specify a key store and a trust store")
	}
	return nil
}

func (c *Client) storeWithPrefix(group string) (Store, error) {
	return c.storeFromKeys(group+"location", group+"type", group+"password", group+"passwordPath")
}

// storeFromKeys builds a Store. The arguments are the names of the settings that hold its fields.
func (c *Client) storeFromKeys(file, kind, password, passwordFile string) (Store, error) {
	if c.byName[file].Value == "" {
		return Store{}, nil
	}
	s := Store{
		File:         c.byName[file].Value,
		Type:         c.byName[kind].Value,
		Password:     c.byName[password].Value,
		PasswordFile: c.byName[passwordFile].Value,
	}
	if !slices.Contains([]string{"PEM", "PKCS12", "JKS"}, strings.ToUpper(cmp.Or(s.Type, "PEM"))) {
		return s, c.byName[kind].errorf("%.20q is not supported: %s", s.Type, keystore.ConvertHint(s.File))
	}
	return s, nil
}

// skipsHostnameCheck reports whether hostname verification is disabled. As in Kafka, Kafka's key overrides
// ZooKeeper's.
func (c *Client) skipsHostnameCheck() (bool, error) {
	s, found := c.byName["ssl.endpoint.identification.algorithm"]
	if !found {
		checks, err := c.boolean("ssl.hostnameVerification", true)
		return !checks, err
	}
	if s.Value != "" && !strings.EqualFold(s.Value, "https") {
		return false, s.errorf("expected HTTPS, or an empty value to disable host name verification")
	}
	return s.Value == "", nil
}
