package sweep

import (
	"errors"
	"net"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/cmd/internal/report/outcome"
	"github.com/zooctl/zooctl/internal/testutil/testport"
	"github.com/zooctl/zooctl/localcluster"
)

func TestOnlyABusyPortIsReportedAsInUse(t *testing.T) {
	busy := testport.Listen(t)
	defer busy.Close()
	const invalidPort = 1 << 16
	for port, wantInUse := range map[int]bool{busy.Addr().(*net.TCPAddr).Port: true, invalidPort: false} {
		_, err := (&Sweep{Ports: []int{port}}).listen(1)
		code, _ := outcome.Of(err)
		assert.Equal(t, exit.Unavailable, code, "exit code for %v", err)
		assert.Equal(t, wantInUse, errors.Is(err, localcluster.ErrPortInUse), "whether %v is ErrPortInUse", err)
	}
}
