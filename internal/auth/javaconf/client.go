package javaconf

import (
	"slices"
	"strconv"
	"strings"
	"time"
)

// Client holds the settings of a Java client. Its methods return an error for unsupported settings.
type Client struct {
	// Warnings describes ignored settings, which either have no effect in Java or are unrelated to security.
	// The methods append to it.
	Warnings []string

	loader *Loader
	byName map[string]Setting
}

// Client returns the client settings. It rejects unknown TLS and SASL keys.
func (l *Loader) Client() (*Client, error) {
	c := &Client{loader: l, byName: make(map[string]Setting)}
	warned := make(map[string]bool) // warn once per file: a Kafka broker has many such keys for its own listeners
	for _, s := range l.Settings {
		key, isZooKeeperKey := cutPrefix(s.Key)
		lower := strings.ToLower(key)
		switch name := s.clientKey(); {
		case name != "":
			s.Value = strings.TrimSpace(s.Value)
			c.byName[name] = s
		case !isZooKeeperKey && CanonicalKey(key) == "client.secure", !isZooKeeperKey && isMalformedTLSKey(s):
			return nil, s.errorf("the file does not enable TLS: expected the line %sclient.secure=true", zookeeperPrefix)
		case !isZooKeeperKey && IsSecurityKey(key) && !warned[s.File]:
			warned[s.File] = true
			c.warn(s, "no effect, as in Java: ZooKeeper client properties begin with %q", zookeeperPrefix)
		case !isZooKeeperKey, isIgnoredKey(key):
		case IsSecurityKey(key), strings.HasPrefix(lower, "client.sec"):
			return nil, s.errorf("not a known setting: correct or remove it")
		case !s.Flag:
			c.warn(s, "no effect on this client")
		}
	}

	return c, c.checkSecurityProperties()
}

// isMalformedTLSKey reports whether s contains the key that enables TLS behind stray text, such as -D or a
// quote.
func isMalformedTLSKey(s Setting) bool {
	lower := strings.ToLower(s.Key)
	return strings.Contains(lower, zookeeperPrefix+"client.secure") || strings.Contains(lower, zookeeperPrefix+"ssl.client.enable")
}

// checkSecurityProperties rejects a java.security.properties file that affects TLS or logins. Other such
// files are accepted, since most only configure DNS caching.
func (c *Client) checkSecurityProperties() error {
	s := c.byName["java.security.properties"]
	if s.Value == "" {
		return nil
	}

	file, err := JAASFile(s.Value) // same syntax as the location of a JAAS file
	if err != nil {
		return s.errorf("%v", err)
	}
	text, err := c.loader.readFile(file, s)
	if err != nil {
		return err
	}

	properties, err := Properties(text)
	for _, p := range properties {
		if group, _, _ := strings.Cut(p.Key, "."); slices.Contains([]string{"jdk", "login", "ocsp", "ssl"}, group) {
			return Setting{Property: p, File: file}.errorf("Java's security properties are not supported")
		}
	}
	return withFileName(file, err)
}

func (c *Client) warn(s Setting, format string, args ...any) {
	const most = 20
	if len(c.Warnings) < most {
		c.Warnings = append(c.Warnings, s.errorf(format, args...).Error())
	}
}

// firstSet returns the first of these settings that has a value.
func (c *Client) firstSet(names ...string) Setting {
	for _, name := range names {
		if s := c.byName[name]; s.Value != "" {
			return s
		}
	}
	return Setting{}
}

// boolean returns a boolean setting, or fallback if it is not set. It rejects values other than true and
// false. Java treats them as false, so a typo would disable a protection.
func (c *Client) boolean(name string, fallback bool) (bool, error) {
	s, found := c.byName[name]
	if !found {
		return fallback, nil
	}
	return s.boolean()
}

func (s Setting) boolean() (bool, error) {
	on := strings.EqualFold(s.Value, "true")
	if !on && !strings.EqualFold(s.Value, "false") {
		return false, s.errorf("must be exactly true or false")
	}
	return on, nil
}

// Connection holds the settings unrelated to TLS and logins. All except MaxBuffer are specific to Kafka.
type Connection struct {
	Servers                        string // HOST:PORT,…[/chroot]
	SessionTimeout, ConnectTimeout time.Duration
	MaxBuffer                      int  // jute.maxbuffer
	SetACL                         bool // zookeeper.set.acl: new znodes are writable only by their creator
}

// Connection returns the client's connection settings. Unset fields have their zero value.
func (c *Client) Connection() (Connection, error) {
	conn := Connection{Servers: strings.Join(strings.Fields(c.byName["connect"].Value), "")}
	session, err := c.positiveInt("session.timeout.ms")
	if err != nil {
		return conn, err
	}
	conn.SessionTimeout = time.Duration(session) * time.Millisecond

	connect, err := c.positiveInt("connection.timeout.ms")
	if err != nil {
		return conn, err
	}
	conn.ConnectTimeout = time.Duration(connect) * time.Millisecond

	if conn.MaxBuffer, err = c.positiveInt("jute.maxbuffer"); err != nil {
		return conn, err
	}
	conn.SetACL, err = c.boolean("set.acl", false)
	return conn, err
}

func (c *Client) positiveInt(name string) (int, error) {
	s := c.byName[name]
	if s.Value == "" {
		return 0, nil
	}

	base := 10
	if name == "jute.maxbuffer" {
		base = 0 // ZooKeeper's manual writes it as 0xfffff
	}
	n, err := strconv.ParseInt(s.Value, base, 32)
	if err != nil || n < 1 {
		return 0, s.errorf("expected a number from 1 to 2147483647")
	}
	return int(n), nil
}
