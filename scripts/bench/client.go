package main

import (
	"context"
	"fmt"

	"github.com/go-zookeeper/zk"
)

// connect opens a session with one server, and waits until it is established.
func connect(ctx context.Context, server string) (*zk.Conn, error) {
	c, events, err := zk.Connect([]string{server}, sessionTimeout, zk.WithLogInfo(false), zk.WithLogger(discardLogger{}))
	if err != nil {
		return nil, err
	}

	ctx, cancel := context.WithTimeout(ctx, sessionTimeout)
	defer cancel()
	for {
		select {
		case e := <-events:
			if e.State == zk.StateHasSession {
				return c, nil
			}
		case <-ctx.Done():
			c.Close()
			return nil, fmt.Errorf("no session with %s: %w", server, context.Cause(ctx))
		}
	}
}

// discardLogger discards go-zookeeper's log output. Failures are also returned as errors.
type discardLogger struct{}

func (discardLogger) Printf(string, ...any) {}

func create(c *zk.Conn, path string, value []byte) error {
	if _, err := c.Create(path, value, 0, zk.WorldACL(zk.PermAll)); err != nil {
		return fmt.Errorf("create %s: %w", path, err)
	}
	return nil
}
