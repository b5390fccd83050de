package javafiles

import (
	"cmp"

	"github.com/zooctl/zooctl/cmd/config"
	"github.com/zooctl/zooctl/cmd/internal/ensemble/target"
	"github.com/zooctl/zooctl/cmd/internal/report/failure"
	"github.com/zooctl/zooctl/internal/auth/javaconf"
	"github.com/zooctl/zooctl/internal/auth/keystore"
	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/ops/plaintext"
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

	keyHasPassword := key.Password != "" || key.PasswordFile != ""
	samePassword := key.File != "" && trust.Password == key.Password && trust.PasswordFile == key.PasswordFile
	if key.File != "" {
		c.Cert = im.absolutePath(key.File)
		if c.Password == "" && keyHasPassword {
			c.Password = im.passwordReference("key-store", "the key store", key)
		}
		im.checkStore("the key store", key, func(s keystore.Store) error {
			_, err := keystore.Key(s)
			return err
		})
	}

	if trust.File == "" {
		return
	}

	c.CA = im.absolutePath(trust.File)
	isPEM := false
	im.checkStore("the trust store", trust, func(s keystore.Store) error {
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

// checkStore tries to open a store, and adds a note if that fails.
func (im *Import) checkStore(description string, store javaconf.Store, open func(keystore.Store) error) {
	data, found := im.readNamedFile(description, store.File)
	if !found {
		return
	}

	s := keystore.Store{Name: store.File, Password: store.Password, Data: []byte(data)}
	if store.PasswordFile != "" {
		password, found := im.readNamedFile("the password of "+description, store.PasswordFile)
		if !found {
			return
		}
		s.Password = string(plaintext.Secret([]byte(password)))
	}

	if err := open(s); err != nil {
		im.notes = append(im.notes, "cannot use "+description+" "+err.Error())
	}
}
