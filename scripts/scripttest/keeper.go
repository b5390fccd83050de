package scripttest

import (
	"strings"
	"testing"

	"github.com/zooctl/zooctl/internal/wire/wiretest/faultproxy"
)

// AsKeeper returns a copy of e whose scripts connect through proxies that imitate ClickHouse Keeper.
func (e *Ensemble) AsKeeper(t *testing.T) *Ensemble {
	t.Helper()
	keeper := *e
	keeper.keeper = true
	return &keeper
}

// startKeeperProxies starts a proxy for each server, and returns the connection string of the proxies.
func startKeeperProxies(t testing.TB, servers string) string {
	t.Helper()
	rules := faultproxy.Keeper(true)
	var proxies []string
	for server := range strings.SplitSeq(servers, ",") {
		proxies = append(proxies, faultproxy.New(t, server, rules).Addr)
	}
	return strings.Join(proxies, ",")
}
