package cli

import (
	"bytes"
	"cmp"
	"errors"
	"strings"

	"github.com/zooctl/zooctl/internal/errtext"
	"github.com/zooctl/zooctl/internal/keystore"
	"github.com/zooctl/zooctl/localcluster/server/zoocfg"
	"github.com/zooctl/zooctl/ops"
)

// JavaTLS returns the TLS settings of a Java client: those in a properties file, and the -D flags in
// CLIENT_JVMFLAGS and JVMFLAGS. If they do not turn TLS on, it returns usual.
func (a *App) JavaTLS(file string, usual *ops.TLS) (*ops.TLS, error) {
	p := make(map[string]string)
	for _, variable := range []string{"JVMFLAGS", "CLIENT_JVMFLAGS"} {
		for word := range strings.FieldsSeq(a.Shell.Getenv(variable)) {
			key, value, _ := strings.Cut(strings.TrimPrefix(word, "-D"), "=")
			addProperty(p, key, value)
		}
	}
	if file != "" {
		properties, err := readProperties(file)
		if err != nil {
			return nil, &Failure{Op: "-client-configuration", Path: file, Err: err}
		}
		for _, property := range properties {
			addProperty(p, property.Key, property.Value)
		}
	}
	if !strings.EqualFold(p["client.secure"], "true") && !strings.EqualFold(p["ssl.client.enable"], "true") { // the latter is Kafka's
		return usual, nil
	}
	c := &ops.TLS{}
	if strings.EqualFold(p["ssl.hostnameverification"], "false") {
		c.ServerName = "*"
	}
	trusted, err := javaStore(p, "ssl.truststore.")
	if err == nil && trusted.Name != "" {
		c.Roots, err = keystore.Certificates(trusted)
	}
	if err != nil {
		return nil, err
	}
	own, err := javaStore(p, "ssl.keystore.")
	if err != nil || own.Name == "" {
		return c, err
	}
	cert, err := keystore.Key(own)
	c.Certificate = &cert
	return c, err
}

// readProperties reads a Java properties file. A file that cannot be understood is an error, because
// a missed key would mean a connection without TLS.
func readProperties(file string) ([]zoocfg.Property, error) {
	data, err := smallFile(file)
	if err != nil {
		return nil, err
	}
	if bytes.IndexByte(data, 0) >= 0 {
		return nil, errtext.New(ErrInput, "not a properties file: it has NUL bytes; if it is UTF-16, save it as UTF-8")
	}
	properties, err := zoocfg.Properties(strings.TrimPrefix(string(data), "\ufeff"))
	if bad, ok := errors.AsType[*zoocfg.Error](err); ok {
		return nil, errtext.New(ErrInput, "line %d: %s", bad.Line, bad.Reason)
	}
	return properties, err
}

// addProperty keeps a property of ZooKeeper. Kafka's keys differ from ZooKeeper's only in case.
func addProperty(p map[string]string, key, value string) {
	if key, ours := strings.CutPrefix(key, "zookeeper."); ours {
		p[strings.ToLower(key)] = strings.TrimSpace(value)
	}
}

// javaStore reads the key store that properties with a prefix name, if any.
func javaStore(p map[string]string, prefix string) (keystore.Store, error) {
	s := keystore.Store{Name: p[prefix+"location"], Type: p[prefix+"type"], Password: p[prefix+"password"]}
	if s.Name == "" {
		return s, nil
	}
	var err error
	if file := p[prefix+"passwordpath"]; file != "" {
		password, failed := secretFile(prefix+"passwordPath", file)
		s.Password, err = string(password), failed
	}
	data, failed := smallFile(s.Name)
	s.Data = data
	if failed != nil {
		failed = &Failure{Op: prefix + "location", Path: s.Name, Err: failed}
	}
	return s, cmp.Or(err, failed)
}
