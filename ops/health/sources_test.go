package health_test

import (
	"net"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/server"
	"github.com/zooctl/zooctl/internal/testutil/testport"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/health"
)

// The server allows no four-letter command except srvr. The monitor must query the AdminServer or the metrics endpoint
// instead, and list the data that it could not obtain.
func TestHealthMonitorUsesHTTPEndpointsWhenFourLetterCommandsAreDisabled(t *testing.T) {
	listen := func() (net.Listener, int) {
		l := testport.Listen(t)
		return l, l.Addr().(*net.TCPAddr).Port
	}

	admin, adminPort := listen()
	metrics, metricsPort := listen()
	address := testzk.Embedded(t, 1, func(c *server.Config) {
		c.Words, c.Admin, c.AdminPath, c.Metrics = []string{"srvr"}, admin, server.DefaultAdminPath, metrics
	})

	for name, c := range map[string]struct {
		cfg    health.Config
		unseen []string
	}{
		"the client port alone": {health.Config{}, []string{"conf", "cons", "dump", "mntr", "wchc"}},
		"the metrics":           {health.Config{MetricsPort: metricsPort}, []string{"conf", "cons", "dump", "wchc"}},
		"the AdminServer":       {health.Config{AdminPort: adminPort}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			c.cfg.Ensemble = ops.Config{Servers: []string{address}, ConnectTimeout: testwait.Timeout}
			m := health.NewMonitor(c.cfg)
			defer m.Close()

			s := m.Sample(t.Context(), health.Detail{Clients: true, Holdings: true})
			v := health.Judge(s, nil)
			assert.Equal(t, health.Healthy, v.Level, "Judge returned %+v", v)

			var unseen []string
			for _, u := range s.Servers[0].Unseen {
				unseen = append(unseen, u.What)
			}
			assert.Equal(t, c.unseen, unseen, "unavailable commands")

			_, ok := s.Servers[0].Metrics[health.Watches]
			assert.Equal(t, !slices.Contains(c.unseen, "mntr"), ok, "whether the watch count is in %v", s.Servers[0].Metrics)
		})
	}
}
