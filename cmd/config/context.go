package config

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"maps"
	"path/filepath"
	"slices"
	"time"

	"gopkg.in/yaml.v3"
)

const contextFile = "config.yaml"

// ErrNoContext is the error of a name that no context has.
var ErrNoContext = errors.New("no such context")

// Context is a named connection. For a field that is not set, the flags and their defaults hold.
type Context struct {
	Servers        []string `yaml:"servers,omitempty"`         // host:port
	Chroot         string   `yaml:"chroot,omitempty"`          // an absolute path
	SessionTimeout Duration `yaml:"session_timeout,omitempty"` // asked of the server
	ConnectTimeout Duration `yaml:"connect_timeout,omitempty"` // until connected
	Auth           []string `yaml:"auth,omitempty"`            // SCHEME:@FILE or SCHEME:env:VAR, never a secret
	DefaultACL     string   `yaml:"default_acl,omitempty"`     // of new znodes: entries with commas between them, or "parent"
	TLS            `yaml:",inline"`
	Kerberos       `yaml:",inline"`
	MaxBuffer      Size `yaml:"maxbuffer,omitempty"` // the servers' jute.maxbuffer
	ReadOnly       bool `yaml:"read_only,omitempty"` // commands that write are refused
	Protected      bool `yaml:"protected,omitempty"` // commands that write need a yes
}

// TLS says how the connections of a context are encrypted. Files are PEM, PKCS12 or JKS.
type TLS struct {
	On       *bool  `yaml:"tls,omitempty"`          // nil: if one of the other fields is set
	CA       string `yaml:"tls_ca,omitempty"`       // file of the certificates to trust; the system's if it is empty
	Cert     string `yaml:"tls_cert,omitempty"`     // file of the client's certificate, and of its key unless Key names another
	Key      string `yaml:"tls_key,omitempty"`      // PEM file
	Password string `yaml:"tls_password,omitempty"` // of the files: @FILE or env:VAR, never a secret
	Name     string `yaml:"tls_name,omitempty"`     // the name that server certificates must have instead of the host; * is any

	CAPassword string `yaml:"tls_ca_password,omitempty"` // of CA, if it differs from Password
	Versions   string `yaml:"tls_versions,omitempty"`    // allowed versions, with commas between them
	Ciphers    string `yaml:"tls_ciphers,omitempty"`     // allowed cipher suites, with commas between them
}

// Kerberos has the settings of the identities "kerberos" and "kerberos:@KEYTAB".
type Kerberos struct {
	Principal    string `yaml:"kerberos_principal,omitempty"`    // of the client
	Service      string `yaml:"kerberos_service,omitempty"`      // a name such as zookeeper, or the servers' principal NAME/HOST@REALM
	ServerRealm  string `yaml:"kerberos_server_realm,omitempty"` // if it is not the client's
	Canonicalize *bool  `yaml:"kerberos_canonicalize,omitempty"` // the host in the servers' principal; nil: as krb5.conf says
	Krb5Conf     string `yaml:"kerberos_config,omitempty"`       // as KRB5_CONFIG
	Cache        string `yaml:"kerberos_cache,omitempty"`        // as KRB5CCNAME
}

// contexts reads the contexts by name. Without a file there are none. An unknown field is an error,
// because it is probably misspelled.
func (d Dirs) contexts() (map[string]Context, error) {
	text, err := read(d.Config, contextFile)
	if err != nil {
		return nil, err
	}
	all, err := parseContexts(text)
	if err != nil {
		return nil, &FileError{filepath.Join(d.Config, contextFile), err}
	}
	return all, nil
}

func parseContexts(text []byte) (catalog, error) {
	var doc struct {
		Contexts catalog `yaml:"contexts"`
	}
	dec := yaml.NewDecoder(bytes.NewReader(text))
	dec.KnownFields(true)
	if err := dec.Decode(&doc); err != nil && !errors.Is(err, io.EOF) {
		return nil, oneLine(err)
	}
	for name, c := range doc.Contexts {
		if len(c.Servers) == 0 {
			return nil, fmt.Errorf("context %q has no servers", name)
		}
	}
	return doc.Contexts, nil
}

// oneLine returns the first line of an error of the library.
func oneLine(err error) error {
	if many, ok := errors.AsType[*yaml.TypeError](err); ok && len(many.Errors) > 0 {
		return errors.New(many.Errors[0])
	}
	line, _, _ := bytes.Cut([]byte(err.Error()), []byte("\n"))
	return errors.New(string(bytes.TrimPrefix(line, []byte("yaml: "))))
}

// Context returns the context of that name, or ErrNoContext.
func (d Dirs) Context(name string) (Context, error) {
	all, err := d.contexts()
	if err != nil {
		return Context{}, err
	}
	c, ok := all[name]
	if !ok {
		return Context{}, ErrNoContext
	}
	return c, nil
}

// Duration is a duration as ParseDuration reads it.
type Duration time.Duration

// UnmarshalText reads a duration.
func (d *Duration) UnmarshalText(text []byte) error {
	v, err := ParseDuration(string(text))
	*d = Duration(v)
	return err
}

// ContextNames returns the names of all contexts, sorted.
func (d Dirs) ContextNames() ([]string, error) {
	all, err := d.contexts()
	return slices.Sorted(maps.Keys(all)), err
}

// MarshalText writes a duration as UnmarshalText reads it.
func (d Duration) MarshalText() ([]byte, error) { return []byte(time.Duration(d).String()), nil }
