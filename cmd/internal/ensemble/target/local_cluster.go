package target

import (
	"context"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/zooctl/zooctl/cmd/config"
	"github.com/zooctl/zooctl/localcluster"
	"github.com/zooctl/zooctl/ops"
)

// acceptableTo returns env, the settings from the environment, without those that t cannot accept because it is a
// running local cluster. Users export TLS and SASL settings for their real ensemble, and the variables would
// otherwise apply to every demo and test cluster too.
func (r *Resolver) acceptableTo(ctx context.Context, t *Target, env Layer) Layer {
	var exported Settings
	exported.override(env)
	if exported.TLS == (config.TLS{}) && !slices.ContainsFunc(exported.Auth, isSASL) {
		return env
	}

	servers, proxied := r.serversBehindProxy(t)
	running, certDir := localcluster.Serves(ctx, servers)
	if !running {
		return env
	}

	// No local cluster has SASL users.
	env = maps.Clone(env)
	env["auth"] = slices.DeleteFunc(slices.Clone(env["auth"]), isSASL)

	// ZOOCTL_TLS=false stays, because it may override a context.
	plaintext := certDir == "" || proxied
	if plaintext {
		maps.DeleteFunc(env, func(flag string, _ []string) bool { return strings.HasPrefix(flag, "tls-") })
		if UsesTLS(exported.TLS) {
			delete(env, "tls")
		}
		return env
	}

	// 'cluster run --tls' and 'cluster env' replace only the two certificate variables. A server name or a key
	// that is exported beside them belongs to the certificates that they replaced.
	if filepath.Dir(exported.CA) == certDir {
		delete(env, "tls-name")
	}
	if filepath.Dir(exported.Cert) == certDir {
		delete(env, "tls-key")
	}
	return env
}

// isSASL reports whether identity, a value of --auth, logs in with SASL.
func isSASL(identity string) bool {
	scheme, _, _ := strings.Cut(identity, ":")
	return scheme == ops.SchemeSASL || scheme == schemeKerberos
}

// serversBehindProxy returns the real servers if t consists of addresses of a parent process's proxy, with any
// chroot. Otherwise it returns t's servers.
func (r *Resolver) serversBehindProxy(t *Target) (servers []string, proxied bool) {
	proxy, _, _ := ops.ParseServers(r.Getenv(envProxy))
	direct, _, err := ops.ParseServers(r.Getenv(EnvDirect))
	if err != nil || !t.usesOnlyServers(proxy) {
		return t.Servers, false
	}
	return direct, true
}
