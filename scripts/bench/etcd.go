package main

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os/exec"
	"path/filepath"
	"strings"
	"time"
)

// etcdKey is the etcd key that the benchmarks read and write.
const etcdKey = "bench"

// startEtcdCluster starts an etcd cluster of n servers and returns their client URLs. Its data is on the same disk
// as ZooKeeper's. If etcd is not installed, the error is exec.ErrNotFound.
func startEtcdCluster(ctx context.Context, dir string, n int) ([]string, error) {
	for _, name := range []string{"etcd", "etcdctl"} {
		if _, err := exec.LookPath(name); err != nil {
			return nil, err
		}
	}

	urls, err := freeURLs(2 * n)
	if err != nil {
		return nil, err
	}
	clients, peers := urls[:n], urls[n:]
	var members []string
	for i, peer := range peers {
		members = append(members, fmt.Sprintf("etcd%d=%s", i, peer))
	}

	for i, peer := range peers {
		name := fmt.Sprint("etcd", i)
		_, err := startWithAutoKill(ctx, "etcd", "--name", name, "--data-dir", filepath.Join(dir, name), "--log-level", "error",
			"--listen-client-urls", clients[i], "--advertise-client-urls", clients[i],
			"--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer, "--initial-cluster", strings.Join(members, ","))
		if err != nil {
			return nil, err
		}
	}

	for end := time.Now().Add(ensembleTimeout); ; {
		if err := putEtcd(ctx, clients[0], ""); err == nil || time.Now().After(end) {
			return clients, err
		}
		if err := pause(ctx, 50*time.Millisecond); err != nil {
			return nil, err
		}
	}
}

// freeURLs returns n loopback URLs with unused ports, for programs such as etcd that open their own sockets.
func freeURLs(n int) (urls []string, err error) {
	for range n {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			return nil, err
		}
		defer l.Close()
		urls = append(urls, "http://"+l.Addr().String())
	}
	return urls, nil
}

func etcdVersion(ctx context.Context) (version string, err error) {
	out, err := exec.CommandContext(ctx, "etcd", "--version").Output()
	if err == nil {
		_, err = fmt.Sscanf(string(out), "etcd Version: %s", &version)
	}
	return version, err
}

// putEtcd sets the value of etcdKey.
func putEtcd(ctx context.Context, url, value string) error {
	body := fmt.Sprintf(`{"key":%q,"value":%q}`, base64.StdEncoding.EncodeToString([]byte(etcdKey)), base64.StdEncoding.EncodeToString([]byte(value)))
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, url+"/v3/kv/put", strings.NewReader(body))
	if err != nil {
		return err
	}

	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()

	if _, err := io.Copy(io.Discard, resp.Body); err != nil {
		return err
	}
	if resp.StatusCode != http.StatusOK {
		return errors.New(resp.Status)
	}
	return nil
}
