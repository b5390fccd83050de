package scripttest

import (
	"strings"
	"testing"

	"github.com/zooctl/zooctl/ops/wire/wiretest/faultproxy"
)

// AsKeeper returns a copy of e whose scripts connect through proxies that imitate ClickHouse Keeper.
func (e *Ensemble) AsKeeper(t *testing.T) *Ensemble {
	t.Helper()
	rules := faultproxy.Keeper(true)
	var proxies []string
	for server := range strings.SplitSeq(e.servers, ",") {
		proxies = append(proxies, faultproxy.New(t, server, rules).Addr)
	}
	keeper := *e
	keeper.servers = strings.Join(proxies, ",")
	return &keeper
}
