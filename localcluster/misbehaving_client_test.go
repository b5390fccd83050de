package localcluster_test

import (
	"bytes"
	"math/rand/v2"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/raw"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

// misbehavingClient sends the same bytes repeatedly, and reads no replies.
type misbehavingClient struct {
	name       string
	hasSession bool
	sends      []byte
	times      int
}

func misbehavingClients() []misbehavingClient {
	garbage := make([]byte, 64<<10)
	rand.NewChaCha8([32]byte{}).Read(garbage)

	// A valid length prefix makes the server read the whole frame.
	framedGarbage := append([]byte{0, 0, 1, 0}, garbage[:256]...)

	request := func(op wire.Op, body wire.Record) []byte {
		return wire.Frame(&wire.RequestHeader{Xid: 1, Op: op}, body)
	}
	read := request(wire.OpGetData, &wire.PathWatchRequest{Path: "/busy"})
	largeRead := request(wire.OpGetData, &wire.PathWatchRequest{Path: "/large"})
	write := request(wire.OpSetData, &wire.SetDataRequest{Path: "/busy", Version: -1})
	largeWrite := request(wire.OpSetData, &wire.SetDataRequest{Path: "/busy", Data: garbage})

	return []misbehavingClient{
		{"random bytes", false, garbage, 1},
		{"a frame of random bytes", false, framedGarbage, 1},
		{"half of a frame", true, largeWrite[:len(largeWrite)/2], 1},
		{"the header of a 2 GiB frame", true, []byte{0x7f, 0xff, 0xff, 0xff, 0, 0, 0, 1}, 1},
		{"a million reads", true, bytes.Repeat(read, 1000), 1000},
		{"a million writes", true, bytes.Repeat(write, 1000), 1000},
		{"10,000 reads of a large value", true, bytes.Repeat(largeRead, 1000), 10},
	}
}

// start connects to the server and keeps sending until the test ends.
func (m misbehavingClient) start(t *testing.T, server string) {
	t.Helper()
	conn := must.Get(raw.Dial(t.Context(), server, testwait.Timeout))(t)

	// Closing the connection ends a write that the server no longer reads.
	var sending sync.WaitGroup
	t.Cleanup(sending.Wait)
	t.Cleanup(func() { conn.Close() })

	if m.hasSession {
		must.Get(conn.Handshake(wire.ConnectRequest{Timeout: int32(testwait.Timeout.Milliseconds())}))(t)
	}

	sending.Go(func() {
		for range m.times {
			if _, err := conn.Write(m.sends); err != nil {
				return // the server may drop this client
			}
		}
	})
}

func TestServerAcceptsWritesWhileAnotherClientMisbehaves(t *testing.T) {
	testkind.Slow(t)
	testkind.Embedded(t, "it tests their limits for each connection")

	ctx := t.Context()
	server := clustertest.Start(t, 1)
	conn := must.Get(ops.Dial(ctx, ops.Config{Servers: []string{server}, ConnectTimeout: testwait.Timeout}))(t)
	defer conn.Close()

	for path, size := range map[string]int{"/calm": 0, "/busy": 0, "/large": 500 << 10} {
		must.Get(conn.Create(ctx, path, make([]byte, size), ops.CreateOptions{}))(t)
	}

	for _, client := range misbehavingClients() {
		t.Run(client.name, func(t *testing.T) {
			client.start(t, server)

			for range 50 {
				_, err := conn.Multi(ctx, []wire.MultiOp{ops.SetOp("/calm", nil, ops.Any)})
				require.NoError(t, err, "write while another client sends %s", client.name)
			}
		})
	}
}
