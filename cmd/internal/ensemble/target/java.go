package target

import (
	"cmp"
	"errors"
	"slices"

	"github.com/zooctl/zooctl/cmd/internal/config"
	"github.com/zooctl/zooctl/cmd/internal/report/failure"
	"github.com/zooctl/zooctl/internal/auth/javaconf"
	"github.com/zooctl/zooctl/internal/auth/keystore"
	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/internal/text/plaintext"
	"github.com/zooctl/zooctl/ops"
)

// ConfigureAsJava applies a Java client's settings to cfg. They come from the -D flags in variables such as
// CLIENT_JVMFLAGS and KAFKA_OPTS, the given properties files, and the JAAS file that these refer to.
// Unsupported security settings are rejected.
func (cr *Credentials) ConfigureAsJava(cfg *ops.Config, files ...string) error {
	client, err := cr.javaClient(files)
	if err != nil {
		return JavaFailure(err)
	}

	conn, err := client.Connection()
	if err != nil {
		return JavaFailure(err)
	}
	if conn.MaxBuffer > ops.MaxRequest { // in Java, a smaller jute.maxbuffer limits only replies
		cfg.MaxBuffer = conn.MaxBuffer
	}
	if conn.SetACL {
		client.Warnings = append(client.Warnings, "zookeeper.set.acl: no effect, as in Kafka's shell: give the ACL with each new znode")
	}

	if cfg.TLS, err = javaTLS(client, cfg.TLS); err != nil {
		return JavaFailure(err)
	}

	login, err := client.Login()
	if err != nil {
		return JavaFailure(err)
	}
	applyLogin(cfg, login)

	for _, warning := range client.Warnings {
		cr.Notice(warning)
	}
	return nil
}

// JavaTLS returns a Java client's TLS settings, read from the optional properties file and the -D flags in
// the environment. If these do not enable TLS, it returns fallback.
func (cr *Credentials) JavaTLS(file string, fallback *ops.TLS) (*ops.TLS, error) {
	var files []string
	if file != "" {
		files = append(files, file)
	}
	client, err := cr.javaClient(files)
	if err != nil {
		return nil, JavaFailure(err)
	}
	secure, err := javaTLS(client, fallback)
	return secure, JavaFailure(err)
}

func (cr *Credentials) javaClient(files []string) (*javaconf.Client, error) {
	loader := javaconf.Loader{
		Getenv: cr.Getenv,
		Read: func(name string) (string, error) {
			data, err := readSmallFile(name)
			return string(plaintext.Normalize(data)), err
		},
	}

	if err := loader.AddEnvironment(javaconf.ClientFlags); err != nil {
		return nil, err
	}
	for _, file := range files {
		if err := loader.AddProperties(file); err != nil {
			return nil, err
		}
	}
	return loader.Client()
}

// JavaFailure wraps the error for a rejected Java setting so that it maps to the exit code for bad input.
func JavaFailure(err error) error {
	if bad, ok := errors.AsType[*javaconf.Error](err); ok && bad.Err == nil {
		return errtext.New(failure.ErrInput, "%s", bad)
	}
	return err
}

// javaTLS builds a TLS configuration from a Java client's settings. fallback is zooctl's own TLS
// configuration, or nil. If only fallback enables TLS, the Java settings are applied on top of it.
func javaTLS(client *javaconf.Client, fallback *ops.TLS) (*ops.TLS, error) {
	on, err := client.Secure()
	if err != nil {
		return nil, err
	}

	unused := client.UnusedTLS()
	if !on && (fallback == nil || unused == nil) {
		if unused != nil {
			client.Warnings = append(client.Warnings, unused.Error()+", as in Java")
		}
		return fallback, nil
	}

	t, err := client.TLS()
	if err != nil {
		return nil, err
	}
	limits, err := tlsWithoutFiles(config.TLS{Versions: t.Versions, Ciphers: t.Ciphers})
	if err != nil {
		return nil, err
	}

	c := &ops.TLS{}
	if !on { // zooctl's own environment variables enabled TLS
		*c = *fallback
	}
	if t.Versions != "" {
		c.Versions = limits.Versions
	}
	if t.Ciphers != "" {
		c.Ciphers = limits.Ciphers
	}
	if t.AnyName {
		c.ServerName = "*"
	}

	err = openJavaStore("trust store", t.Trust, func(s keystore.Store) (err error) {
		c.RootsFrom = rereadableStore(s, t.Trust.PasswordFile)
		c.Roots, err = keystore.Certificates(s)
		return err
	})
	if err != nil {
		return nil, err
	}

	err = openJavaStore("key store", t.Key, func(s keystore.Store) error {
		cert, err := keystore.Key(s)
		c.Certificate, c.CertificateFrom = &cert, rereadableStore(s, t.Key.PasswordFile)
		return err
	})
	return c, err
}

// openJavaStore loads a key store or trust store and its password, and passes them to read. It does nothing
// if no store is configured. what describes the store in error messages.
func openJavaStore(what string, store javaconf.Store, read func(keystore.Store) error) error {
	if store.File == "" {
		return nil
	}

	data, err := readSmallFile(store.File)
	if err != nil {
		return &failure.Failure{Op: what, Path: store.File, Err: err}
	}

	s := keystore.Store{Name: store.File, Type: store.Type, Password: store.Password, Data: data}
	if store.PasswordFile != "" {
		password, err := readSecretFile("password of the "+what, store.PasswordFile)
		if err != nil {
			return err
		}
		s.Password = string(password)
	}

	if err := read(s); err != nil {
		return &failure.Failure{Op: what, Err: errtext.New(failure.ErrInput, "%s", err)}
	}
	return nil
}

// applyLogin applies a Java client's login settings to cfg. The login replaces any existing SASL login, since
// a session can have only one. Identities of other schemes are kept.
func applyLogin(cfg *ops.Config, login javaconf.Login) {
	if login.User != "" || login.IsKerberos() {
		cfg.Kerberos = nil
		cfg.Auth = slices.DeleteFunc(slices.Clone(cfg.Auth), func(a ops.Auth) bool { return a.Scheme == ops.SchemeSASL })
	}

	if login.User != "" {
		cfg.Auth = append(cfg.Auth, ops.Auth{Scheme: ops.SchemeSASL, Data: []byte(login.User + ":" + login.Password)})
	}
	if login.IsKerberos() {
		cfg.Kerberos = &ops.Kerberos{
			Keytab:       login.Keytab,
			CacheFirst:   login.UseCache && login.Keytab != "",
			Cache:        login.Cache,
			Principal:    login.Principal,
			Canonicalize: new(true), // Java's default, regardless of krb5.conf
		}
	}

	if k := cfg.Kerberos; k != nil {
		k.Config = cmp.Or(login.Krb5Conf, k.Config)
		k.Service = cmp.Or(login.Service, k.Service)
		k.ServerRealm = cmp.Or(login.ServerRealm, k.ServerRealm)
		k.Canonicalize = cmp.Or(login.Canonicalize, k.Canonicalize)
	}
}
