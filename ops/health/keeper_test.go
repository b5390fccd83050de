package health_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/testport"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest/faultproxy"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops/health"
)

// keeperEnsemble imitates an ensemble of ClickHouse Keeper, and returns its connection string. Servers 1 to 3 are
// voters, and server 4 is a learner. modes has what the listed servers report, or "stopped". The leader adds
// leaderMetrics to its mntr reply.
func keeperEnsemble(t *testing.T, leaderMetrics string, modes ...string) string {
	t.Helper()
	const (
		version = "v25.8.4.13-lts-53195bc"
		config  = "server.1=k1:9234;participant;1\nserver.2=k2:9234;participant;1\n" +
			"server.3=k3:9234;participant;1\nserver.4=k4:9234;learner;1"
	)
	backend := testzk.First(clustertest.Start(t, 1))

	var addresses []string
	for i, mode := range modes {
		if mode == "stopped" {
			l := testport.Listen(t)
			addresses = append(addresses, l.Addr().String())
			l.Close()
			continue
		}

		words := map[string]string{
			"srvr": "ClickHouse Keeper version: " + version + "\nZxid: 100\nMode: " + mode + "\nNode count: 4\n",
			"mntr": "zk_version\t" + version + "\nzk_server_state\t" + mode + "\nzk_znode_count\t4\n",
			"conf": fmt.Sprintf("server_id=%d\n", i+1),
		}
		if mode == "leader" {
			words["mntr"] += leaderMetrics
		}

		rules := faultproxy.Keeper(false)
		usual := rules.Request
		rules.Word = func(word string) string { return words[word] }
		rules.Request = func(r faultproxy.Request) faultproxy.Fate {
			if r.Op == wire.OpGetData && r.Path == "/keeper/config" {
				return faultproxy.Fate{Body: &wire.GetDataResponse{Data: []byte(config)}}
			}
			return usual(r)
		}
		addresses = append(addresses, faultproxy.New(t, backend, rules).Addr)
	}
	return strings.Join(addresses, ",")
}

func TestVerdictOnClickHouseKeeper(t *testing.T) {
	t.Parallel()
	const (
		upperBound = "zk_synced_followers\t2\n"
		exact      = "zk_synced_followers\t2\nzk_synced_non_voting_followers\t1\n" // since 26.3, learners are not followers
		oneBehind  = "zk_synced_followers\t1\nzk_synced_non_voting_followers\t1\n"
	)

	for name, c := range map[string]struct {
		metrics string
		modes   []string
		level   health.Level
		voters  string // how many voters are up
	}{
		"all voters run":             {upperBound, []string{"leader", "follower", "follower"}, health.Healthy, "3"},
		"a learner is listed":        {"zk_synced_followers\t3\n", []string{"leader", "follower", "follower", "standalone"}, health.Healthy, "3"},
		"a voter is standalone":      {"zk_synced_followers\t1\n", []string{"leader", "follower", "standalone"}, health.Down, "2"},
		"a stopped voter is listed":  {upperBound, []string{"leader", "follower", "stopped", "standalone"}, health.Degraded, "2"},
		"a voter or learner is down": {upperBound, []string{"leader", "follower", "stopped"}, health.Degraded, "2 to 3"},
		"a voter is not listed":      {upperBound, []string{"leader", "follower"}, health.Unknown, "2 to 3"},
		"the leader counts exactly":  {exact, []string{"leader", "follower"}, health.Healthy, "3"},
		"only the leader is listed":  {exact, []string{"leader"}, health.Healthy, "3"},
		"a learner hides no voter":   {oneBehind, []string{"leader", "follower"}, health.Degraded, "2"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := monitor(t, keeperEnsemble(t, c.metrics, c.modes...)).Sample(t.Context(), health.Detail{})

			v := health.Judge(s, s)
			assert.Equal(t, c.level, v.Level, "Judge returned %+v", v)

			census := s.Picture().Census
			require.NotNil(t, census, "census")
			assert.Equal(t, c.voters, census.Now().Left.String(), "voters that are up")
		})
	}
}
