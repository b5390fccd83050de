package health_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/health"
)

// monitor returns a Monitor for a connection string, and closes it when the test finishes.
func monitor(t *testing.T, servers string) *health.Monitor {
	t.Helper()
	m := health.NewMonitor(health.Config{Ensemble: ops.Config{Servers: strings.Split(servers, ","), ConnectTimeout: testwait.Timeout}})
	t.Cleanup(m.Close)
	return m
}

func TestHealthyEnsembleReportsAllMetrics(t *testing.T) {
	m := monitor(t, clustertest.Start(t, 3))
	first := m.Sample(t.Context(), health.Detail{})
	second := m.Sample(t.Context(), health.Detail{Clients: true})
	v := health.Judge(second, first)

	assert.Equal(t, health.Healthy, v.Level, "Judge returned %+v", v)
	assert.Len(t, second.Leaders(), 1, "leaders in the second sample")

	for i, s := range second.Servers {
		assert.NoError(t, s.Err, "sample of %s", s.Address)
		assert.Empty(t, s.Unseen, "sample of %s: Unseen", s.Address)
		assert.NotEmpty(t, s.Role, "sample of %s: Role", s.Address)
		assert.NotEmpty(t, s.Version, "sample of %s: Version", s.Address)
		assert.NotZero(t, s.Zxid, "sample of %s: Zxid", s.Address)
		assert.NotZero(t, s.Opened, "sample of %s: Opened", s.Address)
		assert.NotZero(t, s.Synced, "sample of %s: Synced", s.Address)

		assert.Equal(t, int64(i+1), s.ID, "configuration of %s: ID", s.Address)
		assert.Equal(t, 3, s.Members.Voters(), "configuration of %s: number of voters", s.Address)
		assert.NotEmpty(t, s.Conf["tickTime"], "configuration of %s: tickTime", s.Address)
		for _, name := range []string{
			health.Received, health.Connections, health.Outstanding, health.Znodes, health.AvgLatency, health.MaxLatency,
			health.Watches, health.Ephemerals, health.DataSize, health.AvgFsync, health.MaxFsync,
		} {
			assert.Contains(t, s.Metrics, name, "metrics of %s", s.Address)
		}

		rate, known := s.Rate(&first.Servers[i], health.Received)
		assert.True(t, known, "request rate of %s must be known and positive", s.Address)
		assert.Greater(t, rate, float64(0), "request rate of %s must be known and positive", s.Address)

		if !slices.ContainsFunc(s.Clients, func(c ops.Client) bool { return c.Session == s.Session && c.LastOp != "" }) {
			t.Errorf("the monitor's own session 0x%x is not among %+v", s.Session, s.Clients)
		}
	}
}
