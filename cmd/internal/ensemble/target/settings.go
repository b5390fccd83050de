package target

import (
	"cmp"
	"iter"
	"path/filepath"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"github.com/zooctl/zooctl/cmd/internal/config"
	"github.com/zooctl/zooctl/internal/auth/kerberos"
)

// Settings holds the settings that are specific to one ensemble and must not leak to another. It contains
// references to secrets, never the secrets. Each field corresponds to a flag, an environment variable and a
// context field, whose names derive from its yaml tag.
type Settings struct {
	Auth       []string    `yaml:"auth"`
	DefaultACL string      `yaml:"default_acl"`
	MaxBuffer  config.Size `yaml:"maxbuffer"`
	config.TLS
	config.Kerberos
}

func settingsOf(c config.Context) Settings {
	return Settings{c.Auth, c.DefaultACL, c.MaxBuffer, c.TLS, c.Kerberos}
}

func (s Settings) copyToContext(c *config.Context) {
	c.Auth = s.Auth
	c.DefaultACL = s.DefaultACL
	c.MaxBuffer = s.MaxBuffer
	c.TLS = s.TLS
	c.Kerberos = s.Kerberos
}

// fields yields the name of each setting's flag, and a pointer to its value.
func (s *Settings) fields() iter.Seq2[string, any] {
	return func(yield func(string, any) bool) {
		v := reflect.ValueOf(s).Elem()
		for _, f := range reflect.VisibleFields(v.Type()) {
			name, _, _ := strings.Cut(f.Tag.Get("yaml"), ",")
			if !f.Anonymous && !yield(strings.ReplaceAll(name, "_", "-"), v.FieldByIndex(f.Index).Addr().Interface()) {
				return
			}
		}
	}
}

// SettingFlags returns the flag name of every field in [Settings].
func SettingFlags() (names []string) {
	for name := range new(Settings).fields() {
		names = append(names, name)
	}
	return names
}

// Layer is a partial set of Settings. It maps flag names to values in flag syntax. Only auth can have several
// values.
type Layer map[string][]string

// toLayer converts the non-zero fields of s to a Layer.
func (s Settings) toLayer() Layer {
	l := Layer{}
	for name, field := range s.fields() {
		if reflect.ValueOf(field).Elem().IsZero() {
			continue
		}
		switch v := field.(type) {
		case *[]string:
			l[name] = *v
		case *string:
			l[name] = []string{*v}
		case **bool:
			l[name] = []string{strconv.FormatBool(**v)}
		case *config.Size:
			l[name] = []string{strconv.Itoa(int(*v))}
		}
	}
	return l
}

// override replaces the settings that are present in l. Flag parsing has already validated the values.
func (s *Settings) override(l Layer) {
	if len(l) == 0 {
		return
	}
	if len(l["tls-cert"]) > 0 {
		s.Key = "" // the key belongs to the certificate being replaced
	}

	for name, field := range s.fields() {
		values := l[name]
		if len(values) == 0 {
			continue
		}
		switch v := field.(type) {
		case *[]string:
			*v = values
		case *string:
			*v = values[0]
		case **bool:
			on, _ := strconv.ParseBool(values[0])
			*v = &on
		case *config.Size:
			*v, _ = config.ParseSize(values[0])
		}
	}
}

// StoreIn copies the settings in l into a context. It makes file names absolute, since the context may be
// used from any working directory.
func (l Layer) StoreIn(c *config.Context) error {
	var given Settings
	given.override(l)
	given, err := given.withAbsolutePaths()
	given.copyToContext(c)
	return err
}

// withAbsolutePaths returns a copy of s with all file names made absolute.
func (s Settings) withAbsolutePaths() (Settings, error) {
	var failed error
	change := func(value *string, to func(string) (string, error)) {
		if *value == "" {
			return
		}
		abs, err := to(*value)
		failed = cmp.Or(failed, err)
		if err == nil {
			*value = abs
		}
	}

	s.Auth = slices.Clone(s.Auth)
	for i := range s.Auth {
		change(&s.Auth[i], absoluteIdentity)
	}
	change(&s.DefaultACL, PortableACL)
	change(&s.CA, filepath.Abs)
	change(&s.Cert, filepath.Abs)
	change(&s.Key, filepath.Abs)
	change(&s.Password, absoluteReference)
	change(&s.CAPassword, absoluteReference)
	s.Krb5Conf = kerberos.AbsoluteConfig(s.Krb5Conf)
	s.Cache = kerberos.AbsoluteCache(s.Cache)
	return s, failed
}

// absoluteIdentity makes the file in SCHEME:@FILE absolute.
func absoluteIdentity(value string) (string, error) {
	scheme, ref, _ := strings.Cut(value, ":")
	ref, err := absoluteReference(ref)
	return strings.TrimSuffix(scheme+":"+ref, ":"), err
}

// absoluteReference makes the file in @FILE absolute.
func absoluteReference(ref string) (string, error) {
	file, ok := strings.CutPrefix(ref, "@")
	if !ok {
		return ref, nil
	}
	file, err := filepath.Abs(file)
	return "@" + file, err
}

// VariableOf returns the environment variable for a global flag, such as ZOOCTL_TLS_CA for "tls-ca".
func VariableOf(flag string) string {
	return "ZOOCTL_" + strings.ToUpper(strings.ReplaceAll(flag, "-", "_"))
}
