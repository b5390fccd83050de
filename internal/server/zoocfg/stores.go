package zoocfg

import (
	"fmt"
	"strings"
)

// resolveStores selects and validates the key store and trust store of the TLS port. The members must be known, because
// this server's server.N line can also open that port.
func (p *parser) resolveStores() error {
	c := &p.cfg

	// The server's own trust store replaces the shared one as a whole, including its type and password.
	trustPasswordKey := "ssl.trustStore.passwordPath" //nolint:gosec // the name of a setting
	if p.serverTrust.store.Location != "" {
		c.TLS.Trust = p.serverTrust.store
		p.passwordFiles.trust = p.serverTrust.passwordFile
		trustPasswordKey = "ssl.server.trustStore.passwordPath" //nolint:gosec // the name of a setting
	}

	if c.Secure == nil {
		return nil
	}

	setting := "secureClientPort"
	if p.ports.secure < 0 {
		setting = "a TLS address in this server's server.N line"
	}
	switch {
	case c.TLS.Key.Location == "":
		return p.errorAtKey("secureClientPort", fmt.Errorf("%s is set but ssl.keyStore.location is not", setting))
	case c.TLS.Trust.Location == "" && c.TLS.Auth != "none":
		return p.errorAtKey("secureClientPort", fmt.Errorf("ssl.clientAuth is %s but ssl.trustStore.location is not set", c.TLS.Auth))
	}

	if err := p.readPassword(&c.TLS.Key, p.passwordFiles.key, "ssl.keyStore.passwordPath"); err != nil {
		return err
	}
	return p.readPassword(&c.TLS.Trust, p.passwordFiles.trust, trustPasswordKey)
}

// readPassword reads the password of a store from file, unless file is "". key is the setting that names the file.
func (p *parser) readPassword(store *Store, file, key string) error {
	if file == "" {
		return nil
	}

	content, err := p.in.Read(file)
	if err != nil {
		return p.errorAtKey(key, err)
	}
	store.Password = strings.TrimRight(content, "\r\n")
	return nil
}
