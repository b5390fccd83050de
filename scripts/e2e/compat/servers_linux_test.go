package compat

import (
	"context"
	"fmt"
	"io"
	"net"
	"regexp"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/zooctl/zooctl/localcluster/server"
	"github.com/zooctl/zooctl/ops"
)

// servers is the ensemble of a run. It is today's for both programs, and has its data in stateDir.
type servers struct {
	t         *testing.T
	addresses []string
	running   []*server.Server
	requests  atomic.Int64 // received since the current command started
}

// startServers starts an ensemble. Unless it reaps, empty containers stay, so that no timer decides what is listed.
func startServers(t *testing.T, size int, reaps bool) *servers {
	s := &servers{t: t}
	var peers []server.Peer
	for id := 1; id <= size; id++ {
		s.addresses = append(s.addresses, fmt.Sprintf("127.0.0.1:%d", 24180+id))
		peers = append(peers, server.Peer{
			ID: uint64(id), Addr: fmt.Sprintf("127.0.0.1:%d", 24280+id), Election: fmt.Sprintf("127.0.0.1:%d", 24380+id), Client: s.addresses[id-1],
		})
	}
	for _, p := range peers {
		cfg := server.Config{
			ID: p.ID, Peers: peers, DataDir: fmt.Sprintf("%s/servers/%d", stateDir, p.ID), Client: countingListener{s.listen(p.Client), &s.requests},
			Secret: []byte("of the sandbox"), SuperDigest: ops.DigestID("super", "sandbox"), NoSync: true,
		}
		if size > 1 {
			cfg.Peer = s.listen(p.Addr)
		}
		if !reaps {
			cfg.ContainerInterval = time.Hour
		}
		started, err := server.Start(cfg)
		must(t, err)
		s.running = append(s.running, started)
	}
	for _, address := range s.addresses {
		for end := time.Now().Add(time.Minute); !strings.Contains(ask(address, "srvr"), "Mode: "); time.Sleep(2 * time.Millisecond) {
			if time.Now().After(end) {
				t.Fatalf("%s does not serve", address)
			}
		}
	}
	return s
}

func (s *servers) listen(address string) net.Listener {
	l, err := net.Listen("tcp", address)
	must(s.t, err)
	return l
}

// ask returns the answer to a four-letter word, or as much of it as comes.
func ask(address, word string) string {
	c, err := net.Dial("tcp", address)
	if err != nil {
		return ""
	}
	defer c.Close()
	fmt.Fprint(c, word)
	answer, _ := io.ReadAll(c)
	return string(answer)
}

// stop first ends all that the run has started.
func (s *servers) stop() {
	for killStarted() {
		time.Sleep(time.Millisecond)
	}
	for _, running := range s.running {
		must(s.t, running.Stop())
	}
}

// asSuper calls f with a session that passes every ACL.
func (s *servers) asSuper(chroot string, f func(context.Context, *ops.Conn) error) {
	c, err := ops.Dial(s.t.Context(), ops.Config{
		Servers: s.addresses, Chroot: chroot, ConnectTimeout: time.Minute, Auth: []ops.Auth{{Scheme: "digest", Data: []byte("super:sandbox")}},
	})
	must(s.t, err)
	defer c.Close()
	must(s.t, f(s.t.Context(), c))
}

var sessionID = regexp.MustCompile(`sid=0x([0-9a-f]+)`)

// expireAll ends the session of each client of the first server.
func (s *servers) expireAll() {
	for _, found := range sessionID.FindAllStringSubmatch(ask(s.addresses[0], "cons"), -1) {
		id, _ := strconv.ParseUint(found[1], 16, 64) // the expression has checked it
		if _, err := s.running[0].ExpireSession(s.t.Context(), int64(id)); err != nil {
			s.t.Error(err)
		}
	}
}

func (s *servers) createRoot(chroot string) {
	if chroot != "" {
		s.asSuper("", func(ctx context.Context, c *ops.Conn) error {
			_, err := c.Create(ctx, chroot, nil, ops.CreateOptions{})
			return err
		})
	}
}
