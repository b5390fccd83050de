// Package javafiles reads the configuration files of Java clients and servers from disk, and converts client
// settings into contexts.
package javafiles

import (
	"github.com/zooctl/zooctl/cmd/internal/ensemble/target"
	"github.com/zooctl/zooctl/cmd/internal/report/failure"
	"github.com/zooctl/zooctl/internal/auth/javaconf"
	"github.com/zooctl/zooctl/internal/text/plaintext"
)

// NewLoader returns a loader that reads files from disk and environment variables through getenv.
func NewLoader(getenv func(string) string) *javaconf.Loader {
	return &javaconf.Loader{Getenv: getenv, Read: readConfigFile}
}

func readConfigFile(name string) (string, error) {
	data, err := plaintext.ReadFile(name, javaconf.MaxFile)
	return string(data), failure.Unreadable(err)
}

// Failure wraps the error for a rejected setting so that it maps to the exit code for bad input.
func Failure(err error) error { return target.JavaFailure(err) }
