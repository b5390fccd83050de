package ops_test

import (
	"strings"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

func TestDialReportsDataLossIfClientHasSeenANewerZxidThanTheServer(t *testing.T) {
	t.Parallel()
	config := ops.Config{Servers: []string{testzk.First(clustertest.Start(t, 1))}, Seen: 1 << 60, ConnectTimeout: 500 * time.Millisecond}
	testwait.Until(t, "Dial reports the data loss", func() bool { // a busy server may not reply before the timeout
		conn, err := ops.Dial(t.Context(), config)
		if err == nil {
			_ = conn.Close()
			t.Fatal("Dial succeeded, want the server to reject the session")
		}
		return strings.Contains(err.Error(), "has lost its data")
	})
}
