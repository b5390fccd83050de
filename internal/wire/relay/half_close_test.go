package relay

import (
	"io"
	"net"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/testport"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
)

type passAll struct{}

func (passAll) Word(string) (string, bool)       { return "", false }
func (passAll) Request(Request) (Fate, struct{}) { return Fate{}, struct{}{} }
func (passAll) Reply(*Reply, struct{}) Action    { return Pass }
func (passAll) End(error, []struct{})            {}

// sendRuok sends the ruok command through a relay and then half-closes the connection, as nc does.
func sendRuok(t *testing.T, linger time.Duration) (client, server net.Conn) {
	t.Helper()
	l := testport.Listen(t)
	defer l.Close()
	r := Start(testport.Listen(t), Config[struct{}]{
		Dial: TCP(l.Addr().String()), Linger: linger, Accept: func(*Link) Handler[struct{}] { return passAll{} },
	})
	t.Cleanup(func() { r.Close(0) })

	client, err := TCP(r.Addr())(t.Context())
	require.NoError(t, err)
	t.Cleanup(func() { client.Close() })
	io.WriteString(client, "ruok")
	client.(*net.TCPConn).CloseWrite()

	server, err = l.Accept()
	require.NoError(t, err)
	t.Cleanup(func() { server.Close() })

	client.SetDeadline(time.Now().Add(testwait.Timeout))
	server.SetDeadline(time.Now().Add(testwait.Timeout))
	return client, server
}

func TestRelayDisconnectsFromHungServerAfterClientHalfCloses(t *testing.T) {
	t.Parallel()
	_, server := sendRuok(t, time.Millisecond)
	got, err := io.ReadAll(server)
	assert.NoError(t, err, "request received by the server")
	assert.Equal(t, "ruok", string(got), "request received by the server")
}

func TestHalfClosedClientStillReceivesReply(t *testing.T) {
	t.Parallel()
	client, server := sendRuok(t, time.Hour)

	io.ReadFull(server, make([]byte, 4))
	io.WriteString(server, "imok")
	server.Close()

	got, err := io.ReadAll(client)
	assert.NoError(t, err, "reply received by the client")
	assert.Equal(t, "imok", string(got), "reply received by the client")
}
