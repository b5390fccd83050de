package sweep

import (
	"errors"
	"net"
	"testing"

	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/cmd/internal/report/outcome"
	"github.com/zooctl/zooctl/localcluster"
	"github.com/zooctl/zooctl/ops/wire/wiretest"
)

func TestOnlyABusyPortIsReportedAsInUse(t *testing.T) {
	busy := wiretest.Listen(t)
	defer busy.Close()
	const invalidPort = 1 << 16
	for port, wantInUse := range map[int]bool{busy.Addr().(*net.TCPAddr).Port: true, invalidPort: false} {
		_, err := (&Sweep{Ports: []int{port}}).listen(1)
		if code, _ := outcome.Of(err); code != exit.Unavailable || errors.Is(err, localcluster.ErrPortInUse) != wantInUse {
			t.Errorf("port %d: exit code %d for %v; want ErrPortInUse: %v", port, code, err, wantInUse)
		}
	}
}
