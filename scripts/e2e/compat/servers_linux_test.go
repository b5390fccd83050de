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

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/localcluster/server"
	"github.com/zooctl/zooctl/ops"
)

// servers is the ensemble for one test case. The servers always run the current code, even if the client is an earlier
// zooctl release.
type servers struct {
	t         *testing.T
	addresses []string
	running   []*server.Server
	requests  atomic.Int64 // number of requests since the current command started
}

// startServers starts an ensemble. Unless cleansContainers is true, the servers keep empty container znodes, so that
// lists of children do not depend on timing.
func startServers(t *testing.T, size int, cleansContainers bool) *servers {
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
		if !cleansContainers {
			cfg.ContainerInterval = time.Hour
		}

		started, err := server.Start(cfg)
		require.NoError(t, err)
		s.running = append(s.running, started)
	}

	for _, address := range s.addresses {
		testwait.Until(t, address+" serves requests", func() bool { return strings.Contains(fourLetterWord(address, "srvr"), "Mode: ") })
	}
	return s
}

func (s *servers) listen(address string) net.Listener {
	l, err := net.Listen("tcp", address)
	require.NoError(s.t, err)
	return l
}

// fourLetterWord sends a ZooKeeper admin command such as "srvr" and returns the reply. After an error, the reply is
// empty or incomplete.
func fourLetterWord(address, word string) string {
	c, err := net.Dial("tcp", address)
	if err != nil {
		return ""
	}
	defer c.Close()
	fmt.Fprint(c, word)
	answer, _ := io.ReadAll(c)
	return string(answer)
}

// stop kills the processes that the test case started, and then stops the servers.
func (s *servers) stop() {
	for killStarted() {
		time.Sleep(time.Millisecond)
	}
	for _, running := range s.running {
		require.NoError(s.t, running.Stop())
	}
}

// asSuper calls f with a superuser session, which bypasses all ACLs.
func (s *servers) asSuper(chroot string, f func(context.Context, *ops.Conn) error) {
	c, err := ops.Dial(s.t.Context(), ops.Config{
		Servers: s.addresses, Chroot: chroot, ConnectTimeout: time.Minute, Auth: []ops.Auth{{Scheme: "digest", Data: []byte("super:sandbox")}},
	})
	require.NoError(s.t, err)
	defer c.Close()
	require.NoError(s.t, f(s.t.Context(), c))
}

var sessionID = regexp.MustCompile(`sid=0x([0-9a-f]+)`)

// expireAll expires the sessions of all clients of the first server.
func (s *servers) expireAll() {
	for _, found := range sessionID.FindAllStringSubmatch(fourLetterWord(s.addresses[0], "cons"), -1) {
		id, _ := strconv.ParseUint(found[1], 16, 64) // the regular expression matches only hex digits
		_, err := s.running[0].ExpireSession(s.t.Context(), int64(id))
		assert.NoError(s.t, err, "expire session %#x", id)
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
