// Package javafiles brings the files of Java's clients and servers to commands: it reads them from disk, and turns
// them into contexts.
package javafiles

import (
	"github.com/zooctl/zooctl/cmd/internal/ensemble/target"
	"github.com/zooctl/zooctl/cmd/internal/report/failure"
	"github.com/zooctl/zooctl/internal/auth/javaconf"
	"github.com/zooctl/zooctl/ops/plaintext"
)

// NewLoader returns a loader of files on disk, with the environment of the line.
func NewLoader(getenv func(string) string) *javaconf.Loader {
	return &javaconf.Loader{Getenv: getenv, Read: read}
}

func read(name string) (string, error) {
	data, err := plaintext.ReadFile(name, javaconf.MaxFile)
	return string(data), failure.Unreadable(err)
}

// Failure gives a refused setting its exit code.
func Failure(err error) error { return target.JavaFailure(err) }
