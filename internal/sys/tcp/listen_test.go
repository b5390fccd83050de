package tcp

import (
	"net"
	"strconv"
	"testing"

	"github.com/zooctl/zooctl/internal/testutil/testport"
)

func TestPortOfAnotherServerIsInUseWhateverItsAddress(t *testing.T) {
	for other, own := range map[string]string{"0.0.0.0": "127.0.0.1", "127.0.0.1": "0.0.0.0"} {
		number, err := testport.Reserve()
		if err != nil {
			t.Fatal(err)
		}
		port := strconv.Itoa(number)
		first, err := testport.ListenShared(t.Context(), net.JoinHostPort(other, port))
		if err != nil {
			t.Fatal(err)
		}
		if _, err := Listen(t.Context(), "tcp4", net.JoinHostPort(own, port)); !IsAddrInUse(err) {
			t.Errorf("%s beside %s: %v", own, other, err)
		}
		first.Close()
		l, err := Listen(t.Context(), "tcp4", net.JoinHostPort(own, port))
		if err != nil {
			t.Fatalf("%s alone: %v", own, err)
		}
		l.Close()
	}
}
