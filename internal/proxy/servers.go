package proxy

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"sync"
	"time"

	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/ops"
)

const (
	defaultConnectTimeout = 10 * time.Second
	retryInterval         = 100 * time.Millisecond
)

func (cfg *Config) dial(ctx context.Context, server string) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, cmp.Or(cfg.ConnectTimeout, defaultConnectTimeout))
	defer cancel()
	conn, err := ops.OpenSocket(ctx, server, cfg.TLS)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", server, err)
	}

	if cfg.CheckServer != nil {
		if err := cfg.CheckServer(ctx); err != nil {
			_ = conn.Close() // no client data was sent
			return nil, fmt.Errorf("%s: %w", server, err)
		}
	}
	return conn, nil
}

// AwaitServer blocks until any upstream server accepts a connection, or until the duration wait has elapsed.
// It makes at least one attempt and opens no session.
func (cfg *Config) AwaitServer(ctx context.Context, wait time.Duration) error {
	for deadline := time.Now().Add(wait); ; {
		err := cfg.dialAnyServer(ctx)
		if err == nil || errors.Is(err, ops.ErrCertificate) || time.Now().After(deadline) {
			return err
		}
		select {
		case <-time.After(retryInterval):
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// dialAnyServer dials all servers concurrently, and returns nil if any of them accepts the connection.
func (cfg *Config) dialAnyServer(parent context.Context) error {
	ctx, reached := context.WithCancel(parent)
	defer reached()
	errs := make([]error, len(cfg.Servers))
	var dialing sync.WaitGroup
	for i, server := range cfg.Servers {
		dialing.Go(func() {
			var conn net.Conn
			conn, errs[i] = cfg.dial(ctx, server)
			if errs[i] == nil {
				reached()
				_ = conn.Close()
			}
		})
	}
	dialing.Wait()
	if ctx.Err() != nil {
		return context.Cause(parent)
	}
	all := errors.Join(errs...)
	return errtext.New(errors.Join(all, ops.ErrNoServer), "no server can be reached: %s", strings.ReplaceAll(all.Error(), "\n", "; "))
}
