package javafiles

import (
	"cmp"
	"errors"
	"strings"

	"github.com/zooctl/zooctl/cmd/internal/config"
	"github.com/zooctl/zooctl/cmd/internal/ensemble/target"
	"github.com/zooctl/zooctl/cmd/internal/report/failure"
	"github.com/zooctl/zooctl/internal/auth/javaconf"
	"github.com/zooctl/zooctl/internal/auth/keystore"
	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/internal/text/plaintext"
)

func (im *Import) fillTLS(c *config.TLS) error {
	on, err := im.client.Secure()
	if err != nil {
		return err
	}
	if c.On == nil && on {
		c.On = &on
	}

	if !target.UsesTLS(*c) {
		if unused := im.client.UnusedTLS(); unused != nil && c.On == nil {
			return errtext.New(failure.ErrInput, "%s; add --tls to enable TLS with these settings, or --tls=false to ignore them", unused)
		}
		return nil
	}

	t, err := im.client.TLS()
	if err != nil {
		return err
	}

	c.Versions = cmp.Or(c.Versions, t.Versions)
	c.Ciphers = cmp.Or(c.Ciphers, t.Ciphers)
	if t.AnyName {
		c.Name = cmp.Or(c.Name, "*")
	}
	im.fillStores(c, t.Key, t.Trust)
	return nil
}

// fillStores sets the key store and the trust store, unless flags have set them. c.Password opens both stores
// unless c.CAPassword is set.
func (im *Import) fillStores(c *config.TLS, key, trust javaconf.Store) {
	if c.Cert != "" {
		key = javaconf.Store{}
	}
	if c.CA != "" {
		trust = javaconf.Store{}
	}

	// Flags replace the passwords in the files, so zooctl does not judge those.
	keyByFlag, trustByFlag := c.Password != "", c.CAPassword != ""

	keyHasPassword := key.Password != "" || key.PasswordFile != ""
	samePassword := key.File != "" && trust.Password == key.Password && trust.PasswordFile == key.PasswordFile
	if key.File != "" {
		c.Cert = im.absolutePath(key.File)
		if c.Password == "" && keyHasPassword {
			c.Password = im.passwordReference("key-store", "the key store", key)
		}
		im.checkStore(storeCheck{"the key store", "--tls-password", keyByFlag}, key, func(s keystore.Store) error {
			_, err := keystore.Key(s)
			return err
		})
	}

	if trust.File == "" {
		return
	}

	c.CA = im.absolutePath(trust.File)
	check := storeCheck{"the trust store", "--tls-ca-password", trustByFlag}
	if samePassword {
		check.passwordFlag = "--tls-password"
		check.hasFlag = trustByFlag || keyByFlag
	}

	isPEM := false
	im.checkStore(check, trust, func(s keystore.Store) error {
		_, err := keystore.Certificates(s)
		s.Type = "PEM"
		_, notPEM := keystore.Certificates(s)
		isPEM = notPEM == nil
		return err
	})

	// Even an empty trust store password must be stored, or the key store's password would be used.
	needsOwnPassword := trust.Password != "" || trust.PasswordFile != "" || keyHasPassword
	if c.CAPassword == "" && needsOwnPassword && !samePassword && !isPEM {
		c.CAPassword = im.passwordReference("trust-store", "the trust store", trust)
	}
}

// passwordReference returns an @FILE reference to a store's password, copying the password to a file if necessary.
func (im *Import) passwordReference(kind, description string, store javaconf.Store) string {
	if store.PasswordFile != "" {
		return "@" + im.absolutePath(store.PasswordFile)
	}
	return im.storeSecret(kind, "the password of "+description, store.Password)
}

// storeCheck describes a store for [Import.checkStore].
type storeCheck struct {
	description  string
	passwordFlag string // the flag that overrides the store's password
	hasFlag      bool   // the user has passed that flag
}

// checkStore tries to open a store, and adds a note if that fails.
func (im *Import) checkStore(check storeCheck, store javaconf.Store, open func(keystore.Store) error) {
	data, found := im.readNamedFile(check.description, store.File)
	if !found {
		im.notePlaceholder(check, store)
		return
	}

	s := keystore.Store{Name: store.File, Password: store.Password, Data: []byte(data)}
	if store.PasswordFile != "" {
		password, found := im.readNamedFile("the password of "+check.description, store.PasswordFile)
		if !found {
			return
		}
		s.Password = string(plaintext.Secret([]byte(password)))
	}

	err := open(s)
	if errors.Is(err, keystore.ErrPassword) && (check.hasFlag || im.notePlaceholder(check, store)) {
		return
	}
	if err != nil {
		im.notes = append(im.notes, "cannot use "+check.description+" "+err.Error())
	}
}

// notePlaceholder adds a note if the password of a store that did not open has the form ${…}, and reports whether it
// did. Kafka's config providers and deployment tools replace such text before Java uses it.
func (im *Import) notePlaceholder(check storeCheck, store javaconf.Store) bool {
	isPlaceholder := strings.HasPrefix(store.Password, "${") && strings.HasSuffix(store.Password, "}")
	if !isPlaceholder || check.hasFlag {
		return false
	}

	im.notes = append(im.notes, "the password of "+check.description+" is a ${…} placeholder, which zooctl does not resolve; "+
		"repeat the command with --replace and "+check.passwordFlag+" env:VAR or "+check.passwordFlag+" @FILE")
	return true
}
