package ops

import (
	"bufio"
	"bytes"
	"io"
	"net"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/tcptest"
	"github.com/zooctl/zooctl/internal/testutil/testport"
	"github.com/zooctl/zooctl/internal/wire"
)

// discardingConn is a connection that accepts every write.
type discardingConn struct{ net.Conn }

func (discardingConn) Write(b []byte) (int, error) { return len(b), nil }

func TestOversizedReplyIsRejectedBeforeItsBodyArrives(t *testing.T) {
	t.Parallel()
	// announcing returns a connection attempt whose server sends only a length and the XID of a watch event.
	announcing := func(length int32) *connectAttempt {
		head := wire.AppendInt32(wire.AppendInt32(nil, length), wire.XidNotification)
		return &connectAttempt{conn: discardingConn{}, br: bufio.NewReader(bytes.NewReader(head))}
	}
	assert.ErrorIs(t, announcing(1<<10+1).handshake(&wire.ConnectRequest{}, nil), ErrNotZooKeeper, "read a connect response above 1 KiB")
	_, err := announcing(4<<10 + 1).exchangeSASLToken(nil)
	assert.ErrorContains(t, err, "at most 4096 allowed", "read a SASL reply above 4 KiB")
	err = (&zkTransport{c: &Conn{}, br: announcing(64<<20 + 1).br}).readFrame()
	assert.ErrorContains(t, err, "at most 67108864 allowed", "read a watch event above 64 MiB")
}

func TestOversizedReplyFailsOnlyItsOwnRequest(t *testing.T) {
	t.Parallel()
	replies := []io.Reader{bytes.NewReader(wire.AppendInt32(wire.AppendInt32(nil, 4+maxReplyBytes), firstOwnXid))}
	chunk := make([]byte, 1<<20)
	for range maxReplyBytes / len(chunk) {
		replies = append(replies, bytes.NewReader(chunk))
	}
	replies = append(replies, bytes.NewBufferString("next reply"))

	z := &zkTransport{br: bufio.NewReader(io.MultiReader(replies...))}
	request := &call{transport: z, done: make(chan callOutcome, 1)}
	z.c = &Conn{pendingCalls: map[int32]*call{firstOwnXid: request}}

	require.NoError(t, z.readFrame(), "read the oversized reply")
	require.Len(t, request.done, 1, "outcomes of the request")
	assert.ErrorIs(t, (<-request.done).err, ErrTooLarge, "outcome of the request")
	rest, _ := z.br.Peek(100)
	assert.Equal(t, "next reply", string(rest), "input after the oversized reply")
}

func TestFourLetterWordResponseIsCutAtTheLimit(t *testing.T) {
	t.Parallel()
	addr := tcptest.Serve(t, testport.Listen(t), func(c net.Conn) {
		_, _ = io.CopyN(io.Discard, c, 4) // closing with unread input would reset the connection
		_, _ = io.WriteString(c, "imok, and more")
	})
	text, err := sendFourLetterWord(t.Context(), addr, addr, nil, "ruok", 4)
	require.NoError(t, err)
	assert.Equal(t, "imok", text, "response with a limit of 4 bytes")
}

func TestMaxBufferRaisesTheReplyLimit(t *testing.T) {
	t.Parallel()
	const maxBuffer = 2 * maxReplyBytes
	read := func(length int32) error {
		head := wire.AppendInt32(wire.AppendInt32(nil, length), wire.XidNotification)
		z := zkTransport{c: &Conn{cfg: Config{MaxBuffer: maxBuffer}}, br: bufio.NewReader(bytes.NewReader(head))}
		return z.readFrame()
	}

	// The body is missing, so an accepted length ends in EOF.
	assert.ErrorIs(t, read(maxReplyBytes+1), io.ErrUnexpectedEOF, "read a frame below MaxBuffer")
	assert.ErrorContains(t, read(maxBuffer+1), "at most 134217728 allowed", "read a frame above MaxBuffer")
}
