package tcp

import (
	"net"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testport"
)

func TestListenDetectsConflictBetweenWildcardAndLoopback(t *testing.T) {
	for other, own := range map[string]string{"0.0.0.0": "127.0.0.1", "127.0.0.1": "0.0.0.0"} {
		number := must.Get(testport.Reserve())(t)
		port := strconv.Itoa(number)
		first := must.Get(testport.ListenShared(t.Context(), net.JoinHostPort(other, port)))(t)
		if _, err := Listen(t.Context(), "tcp4", net.JoinHostPort(own, port)); !IsAddrInUse(err) {
			t.Errorf("listen on %s while %s has the port: got %v, want address in use", own, other, err)
		}
		first.Close()
		l, err := Listen(t.Context(), "tcp4", net.JoinHostPort(own, port))
		require.NoError(t, err, "listen on %s after the port was released", own)
		l.Close()
	}
}
