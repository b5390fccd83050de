package javaconf

import (
	"errors"
	"net/url"
	"strings"
)

// userPrefix is the prefix of the JAAS options that define a server's users: user_NAME="PASSWORD".
const userPrefix = "user_"

// isPasswordBased reports whether a module configures SASL DIGEST-MD5. ZooKeeper also accepts Kafka's
// PlainLoginModule for that.
func (m module) isPasswordBased() bool {
	return strings.HasSuffix(m.class, ".DigestLoginModule") || strings.HasSuffix(m.class, ".PlainLoginModule")
}

// Users returns the passwords by user from the named server section of a JAAS file, or nil if there is no
// such section. It rejects modules that are not password-based. system supplies the values for ${PROPERTY}.
func Users(text, name string, system map[string]string) (map[string]string, error) {
	sections, err := parseJAAS(text)
	if err != nil {
		return nil, err
	}
	found, err := findSection(sections, name)
	if found == nil {
		return nil, err
	}

	users := make(map[string]string)
	for _, m := range found.modules {
		if !m.isPasswordBased() {
			return nil, errorAt(m.line, "%.100s is not supported: expected DigestLoginModule or PlainLoginModule", m.class)
		}

		options, err := m.expand(system)
		if err != nil {
			return nil, err
		}
		for _, option := range options {
			if user, ok := strings.CutPrefix(option.Key, userPrefix); ok {
				users[user] = option.Value
			}
		}
	}
	return users, nil
}

// JAASFile returns the file path in a java.security.auth.login.config value. The value may be a path or a
// file: URL. A leading "=", which makes Java ignore other JAAS files, is removed.
func JAASFile(value string) (string, error) {
	value = strings.TrimPrefix(value, "=")
	if value == "" {
		return "", errors.New("the value is not a file name")
	}

	if !strings.HasPrefix(value, "file:") && !strings.Contains(value, "://") {
		return value, nil
	}
	u, err := url.Parse(value)
	if err != nil || u.Scheme != "file" || (u.Host != "" && u.Host != "localhost") {
		return "", errors.New("only a file on this machine is supported")
	}
	return u.Opaque + u.Path, nil
}
