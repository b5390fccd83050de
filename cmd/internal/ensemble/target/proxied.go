package target

import (
	"cmp"
	"slices"
	"strings"

	"github.com/zooctl/zooctl/cmd/internal/config"
	"github.com/zooctl/zooctl/internal/zk/lockenv"
)

// Through returns a copy of t for connecting through a proxy. The copy uses the proxy's addresses and has TLS
// disabled.
func (t *Target) Through(addresses []string, readOnly bool) *Target {
	through := *t
	through.Servers = addresses
	through.Cluster = ""
	through.Context = ""
	through.ReadOnly = readOnly
	through.rawServers = through.String()
	through.settings.TLS = config.TLS{On: new(false)}
	through.childSettings.TLS = through.settings.TLS
	return &through
}

// ProxiedEnvironment returns the environment for a command that connects through a proxy, using a target from
// [Target.Through]. direct is the environment that the command would get without the proxy. Its settings and
// safeguards still apply to the real servers.
func ProxiedEnvironment(direct []string, through *Target) []string {
	getenv := func(name string) string { return lockenv.Lookup(direct, name) }
	r := Resolver{Getenv: getenv, ReadOnly: getenv(VariableOf("read-only")) == "true", Confirmed: !through.ReadOnly}
	env := environment(r.ChildEnvironment(through))
	env.set(envProxy, through.String())
	env.set(EnvDirect, BehindProxy(getenv, getenv("ZOOCTL_SERVERS")))
	return env
}

// WithProxy returns a copy of env which records that the addresses in proxied lead to the servers in direct.
func WithProxy(env, direct, proxied []string) []string {
	result := environment(slices.Clone(env))
	result.set(envProxy, strings.Join(proxied, ","))
	result.set(EnvDirect, strings.Join(direct, ","))
	return result
}

// Environment variables for a command that connects through a proxy.
const (
	envProxy = "ZOOCTL_PROXY_SERVERS"
	// EnvDirect holds the connection string of the servers behind the proxy.
	EnvDirect = "ZOOCTL_DIRECT_SERVERS"
)

// BehindProxy returns the real servers if servers is the connection string of a parent process's proxy.
// Otherwise it returns servers unchanged.
func BehindProxy(getenv func(string) string, servers string) string {
	if servers != "" && servers == getenv(envProxy) {
		return cmp.Or(getenv(EnvDirect), servers)
	}
	return servers
}
