package server

import (
	"fmt"
	"net"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testport"
	"github.com/zooctl/zooctl/internal/wire"
)

// A server.N line with only a client port is stored with the host 0.0.0.0.
func TestReconfiguredClientPortStaysOnLoopback(t *testing.T) {
	t.Parallel()
	s := startStandalone(t)
	port := strconv.Itoa(must.Get(testport.Reserve())(t))
	s.rebindClientListener("0.0.0.0:" + port)
	assert.Equal(t, "127.0.0.1:"+port, s.clientAddress(), "client address after the reconfig")
}

func TestReconfigLogsTLSAddressThatItDoesNotApply(t *testing.T) {
	t.Parallel()
	plaintext, secure := testport.Listen(t), testport.Listen(t)
	defer plaintext.Close()
	defer secure.Close()
	addresses := strings.NewReplacer("PLAIN", plaintext.Addr().String(), "SECURE", secure.Addr().String(), "PORT", fmt.Sprint(portOf(secure)))

	const unapplied = "^a reconfig does not apply the TLS address [^\n]*$"
	for _, test := range []struct {
		tlsPort      net.Listener
		client, want string
	}{
		{secure, "PLAIN", "^$"},
		{secure, "PLAIN;SECURE", "^$"},
		{secure, "PLAIN;0.0.0.0:PORT", "^$"},
		{secure, "PLAIN;127.0.0.2:PORT", unapplied},
		{secure, "PLAIN;127.0.0.1:1", unapplied},
		{nil, "PLAIN;SECURE", unapplied},
		{secure, ";SECURE", "^still serving clients without TLS at "},
	} {
		var log []string
		s := &Server{plaintextListener: plaintext}
		s.cfg = Config{ID: 1, Secure: test.tlsPort, OnMessage: func(line string) { log = append(log, line) }}

		members := []Peer{{ID: 1, Client: addresses.Replace(test.client)}, {ID: 2, Client: ";127.0.0.1:2"}}
		s.moveClientPort(members, &wire.Stat{Mtime: time.Now().UnixMilli()})
		assert.Regexp(t, test.want, strings.Join(log, "\n"), "log after a reconfig to %s", test.client)
	}
}
