package ops_test

import (
	"bytes"
	"runtime/pprof"
	"testing"

	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

// TestCloseEndsLibrary closes sessions and waits until go-zookeeper has ended all of its
// goroutines: one that goes on asking for connections keeps a processor busy for as long as
// the program runs.
func TestCloseEndsLibrary(t *testing.T) {
	servers, _, err := ops.ParseServers(clustertest.Start(t, 1))
	if err != nil {
		t.Fatal(err)
	}
	for range 20 {
		c, err := ops.Dial(t.Context(), ops.Config{Servers: servers})
		if err != nil {
			t.Fatal(err)
		}
		if err := c.Close(); err != nil {
			t.Fatal(err)
		}
	}
	clustertest.Until(t, "the library's goroutines end", func() bool {
		var stacks bytes.Buffer
		if err := pprof.Lookup("goroutine").WriteTo(&stacks, 1); err != nil {
			t.Fatal(err)
		}
		return !bytes.Contains(stacks.Bytes(), []byte("zk.(*Conn).loop"))
	})
}
