package main

import (
	"context"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"time"
)

// startHAProxy runs HAProxy as a plain TCP proxy for each server until ctx is cancelled. It returns the
// addresses for clients.
func startHAProxy(ctx context.Context, dir string, servers []string) ([]string, error) {
	addresses, err := freeURLs(len(servers))
	if err != nil {
		return nil, err
	}

	config := []byte("global\n maxconn 100\ndefaults\n mode tcp\n timeout connect 10s\n timeout client 1h\n timeout server 1h\n")
	for i, server := range servers {
		addresses[i] = strings.TrimPrefix(addresses[i], "http://")
		config = fmt.Appendf(config, "listen server%d\n bind %s\n server only %s\n", i, addresses[i], server)
	}
	file := filepath.Join(dir, "haproxy.cfg")
	if err := os.WriteFile(file, config, 0o600); err != nil {
		return nil, err
	}

	if _, err := startWithAutoKill(ctx, "haproxy", "-q", "-db", "-f", file); err != nil {
		return nil, err
	}

	for end := time.Now().Add(ensembleTimeout); ; {
		conn, err := net.Dial("tcp", addresses[len(addresses)-1])
		if err == nil {
			return addresses, conn.Close()
		}
		if time.Now().After(end) {
			return nil, fmt.Errorf("haproxy: %w", err)
		}
		if err := pause(ctx, 50*time.Millisecond); err != nil {
			return nil, err
		}
	}
}
