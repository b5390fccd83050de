package zoocfg

import (
	"errors"

	"github.com/zooctl/zooctl/internal/auth/javaconf"
)

// Property is one key with its value.
type Property struct {
	Key, Value string
	Line       int // 1-based line on which the property starts; 0 for a -D system property
}

// Properties parses text like java.util.Properties, but returns every occurrence of a key; Java keeps the
// last. Unlike Java it does not transcode the bytes, so UTF-8 paths stay intact.
func Properties(text string) ([]Property, error) {
	found, err := javaconf.Properties(text)
	var all []Property
	for _, p := range found {
		all = append(all, Property(p))
	}
	return all, convertError(err)
}

// convertError turns an error of package javaconf into an [*Error].
func convertError(err error) error {
	if bad, ok := errors.AsType[*javaconf.Error](err); ok {
		return &Error{File: bad.File, Line: bad.Line, Reason: bad.Reason}
	}
	return err
}
