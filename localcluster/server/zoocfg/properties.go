package zoocfg

import (
	"errors"

	"github.com/zooctl/zooctl/internal/auth/javaconf"
)

// Property is one key with its value.
type Property struct {
	Key, Value string
	Line       int // of its start, from 1; 0 for a flag
}

// Properties splits text as java.util.Properties does. A key may occur more than once; Java takes the last.
// Unlike Java, it keeps the bytes, so that a path in UTF-8 names the right file.
func Properties(text string) ([]Property, error) {
	found, err := javaconf.Properties(text)
	var all []Property
	for _, p := range found {
		all = append(all, Property(p))
	}
	return all, ownError(err)
}

// Users returns the users and passwords of one section of a JAAS configuration: the options
// user_NAME="PASSWORD" of its DigestLoginModule, or of Kafka's PlainLoginModule. It returns none if there is no
// such section. Any other module in the section is an error, because it would use something else than passwords.
// Other sections are skipped.
func Users(text, section string) (map[string]string, error) {
	users, err := javaconf.Users(text, section, nil)
	return users, ownError(err)
}

// ownError turns an error of package javaconf into an [*Error].
func ownError(err error) error {
	if bad, ok := errors.AsType[*javaconf.Error](err); ok {
		return &Error{File: bad.File, Line: bad.Line, Reason: bad.Reason}
	}
	return err
}
