package kerberos

import (
	"bytes"
	"encoding/binary"
	"io"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/testutil/testport"
)

func TestOversizedKDCReplyIsRejectedBeforeItsBodyArrives(t *testing.T) {
	t.Parallel()
	l := testport.Listen(t)
	defer l.Close()
	go func() {
		if conn, err := l.Accept(); err == nil {
			defer conn.Close()
			_, _ = io.CopyN(io.Discard, conn, 4) // the length of the empty request
			_ = binary.Write(conn, binary.BigEndian, uint32(maxResponseBytes+1))
		}
	}()

	_, err := route{network: "tcp", addr: l.Addr().String()}.roundTrip(t.Context(), nil)
	assert.ErrorContains(t, err, "not a KDC", "read a reply that exceeds the limit")
}

func TestOversizedKCMReplyIsRejectedBeforeItsBodyArrives(t *testing.T) {
	t.Parallel()
	head := append(binary.BigEndian.AppendUint32(nil, maxFileBytes+1), 0, 0, 0, 0)
	_, err := (&kcm{bytes.NewBuffer(head), maxFileBytes}).call(0, "")
	assert.ErrorContains(t, err, "does not belong to a KCM daemon", "read a reply that exceeds the limit")
}
