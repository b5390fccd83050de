package target

import (
	"cmp"

	"github.com/zooctl/zooctl/cmd/config"
	"github.com/zooctl/zooctl/internal/zk/lockenv"
)

// Through returns t as the clients of a proxy see it: at other addresses, and without TLS.
func (t *Target) Through(addresses []string, readOnly bool) *Target {
	through := *t
	through.Servers, through.Cluster, through.Context, through.ReadOnly = addresses, "", "", readOnly
	through.typed = through.String()
	through.access.TLS = config.TLS{On: new(false)}
	return &through
}

// ProxiedEnvironment returns the environment for a command that works on a target of [Target.Through]. direct is
// the one that it would get without the proxy: those settings and guards still hold for the servers themselves.
func ProxiedEnvironment(direct []string, through *Target) []string {
	getenv := func(name string) string { return lockenv.Lookup(direct, name) }
	r := Resolver{Getenv: getenv, ReadOnly: getenv(VariableOf("read-only")) == "true", Confirmed: !through.ReadOnly}
	env := environment(r.ChildEnvironment(through))
	env.set(envProxy, through.String())
	env.set(EnvDirect, BehindProxy(getenv, getenv("ZOOCTL_SERVERS")))
	return env
}

// The variables that tell a command below a proxy where it is.
const (
	envProxy = "ZOOCTL_PROXY_SERVERS"
	// EnvDirect has the servers behind the proxy.
	EnvDirect = "ZOOCTL_DIRECT_SERVERS"
)

// BehindProxy returns the ensemble that a connection string stands for: itself, unless it is that of the enclosing proxy.
func BehindProxy(getenv func(string) string, servers string) string {
	if servers != "" && servers == getenv(envProxy) {
		return cmp.Or(getenv(EnvDirect), servers)
	}
	return servers
}
