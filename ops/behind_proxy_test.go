package ops_test

import (
	"testing"

	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire/wiretest/faultproxy"
)

// behindProxy opens a session on the same server as direct, through a new proxy with the given rules.
func behindProxy(t *testing.T, direct *ops.Conn, rules faultproxy.Rules) (*ops.Conn, *faultproxy.Proxy) {
	t.Helper()
	p := faultproxy.New(t, direct.Server(), rules)
	return dial(t, p.Addr), p
}
