package ops_test

import (
	"testing"

	"github.com/zooctl/zooctl/internal/wire/wiretest/faultproxy"
	"github.com/zooctl/zooctl/ops"
)

// behindProxy opens a second session to the server of the given connection, through a proxy that injects the faults
// described by rules.
func behindProxy(t *testing.T, direct *ops.Conn, rules faultproxy.Rules) (*ops.Conn, *faultproxy.Proxy) {
	t.Helper()
	p := faultproxy.New(t, direct.Server(), rules)
	return dial(t, p.Addr), p
}
