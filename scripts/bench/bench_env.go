package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/zooctl/zooctl/ops"
)

// benchEnv is the environment in which one implementation is measured: an ensemble, a znode path and the load
// parameters.
type benchEnv struct {
	*ensemble
	options   *options
	path      string
	consumers int
	duration  time.Duration
	dir       string // scratch directory
	classpath string // Java classpath
}

// withJavaClient compiles the Java source against Curator and ZooKeeper's client, and calls measure with a
// benchEnv whose classpath contains the result.
func withJavaClient(ctx context.Context, o *options, e *ensemble, source string, measure func(benchEnv) error) (err error) {
	dir, err := os.MkdirTemp("", "zooctl-bench-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()

	path := strings.Join([]string{dir, filepath.Join(".cache", "curator", "*")}, string(filepath.ListSeparator))
	// The classfile warnings are about annotations in ZooKeeper's jar.
	javac := exec.CommandContext(ctx, "javac", "-Xlint:all,-classfile", "-Werror", "-d", dir, "-cp", path, source)
	if out, err := javac.CombinedOutput(); err != nil {
		return fmt.Errorf("javac: %w: %s", err, bytes.TrimSpace(out))
	}

	return measure(benchEnv{ensemble: e, options: o, duration: o.duration, dir: dir, classpath: path})
}

func (e *benchEnv) dial(ctx context.Context, i int) (*ops.Conn, error) {
	return ops.Dial(ctx, ops.Config{Servers: []string{e.Servers[i%len(e.Servers)]}, SessionTimeout: time.Minute, ConnectTimeout: ensembleTimeout})
}

func (e *benchEnv) deleteZnodes(ctx context.Context) error {
	c, err := e.dial(ctx, 0)
	if err != nil {
		return err
	}
	defer func() { _ = c.Close() }() // best effort
	_, err = c.Remove(ctx, e.path, ops.RemoveOptions{Recursive: true})
	return err
}
