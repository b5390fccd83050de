package target

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/cmd/internal/config"
	"github.com/zooctl/zooctl/internal/testutil/dnstest"
	"github.com/zooctl/zooctl/internal/zk/lockenv"
)

// everySetting returns Settings in which every field is set, and all file paths are relative.
func everySetting(t *testing.T) Settings {
	s := Settings{
		Auth: []string{"digest:@id", "kerberos"}, DefaultACL: "digest:u:@id:r", MaxBuffer: 2048,
		TLS: config.TLS{
			On: new(true), CA: "ca", Cert: "cert", Key: "key", Password: "@store", Name: "n",
			CAPassword: "@trust", Versions: "TLSv1.2", Ciphers: "TLS_AES_128_GCM_SHA256",
		},
		Kerberos: config.Kerberos{Principal: "p", Service: "s", ServerRealm: "R", Canonicalize: new(false), Krb5Conf: "conf", Cache: "FILE:cc"},
	}
	got, want := len(s.toLayer()), len(SettingFlags())
	require.Equal(t, want, got, "number of settings with a value")
	return s
}

func resolverIn(env []string) *Resolver {
	return &Resolver{Getenv: func(name string) string { return lockenv.Lookup(env, name) }}
}

func resolve(t *testing.T, r *Resolver) *Target {
	t.Helper()
	chosen, err := r.Choose()
	require.NoError(t, err)
	found, err := r.Resolve(t.Context(), chosen.Ensemble)
	require.NoError(t, err)
	return found
}

func TestChildProcessInheritsConnectionSettingsOnlyForTheSameEnsemble(t *testing.T) {
	dnstest.Install(t, dnstest.Zone{}) // use a fake DNS resolver, because comparing ensembles may look up host names
	given := everySetting(t)
	dir := t.TempDir()
	t.Chdir(dir)

	want, err := given.withAbsolutePaths()
	files := strings.Count((&Target{settings: want}).Key(), dir)
	require.NoError(t, err, "absolute paths in %v", want)
	require.Equal(t, 9, files, "absolute paths in %v", want)

	env := resolverIn(nil).ChildEnvironment(&Target{Servers: []string{"a:1", "b:1"}, childSettings: given})
	t.Chdir(t.TempDir())
	for servers, want := range map[string]Settings{"": want, "b:1/app": want, "c:1": {}, "a:1,c:1": {}} {
		child := resolverIn(env)
		child.Named.Servers = servers
		assert.Equal(t, want, resolve(t, child).settings, "resolve, -z %s: connection settings", servers)
	}

	// A command can run inside two nested locks on different ensembles. To verify that the outer lock is still held, the
	// command needs the connection settings of the outer ensemble.
	inner := resolverIn(resolverIn(env).ChildEnvironment(&Target{Servers: []string{"c:1"}}))
	assert.Empty(t, resolve(t, inner).settings.toLayer(), "resolve, the inner ensemble: connection settings")
	got, err := inner.LockTarget(t.Context(), lockenv.Ensemble{Servers: "a:1,b:1"}, resolve(t, inner))
	require.NoError(t, err, "LockTarget, the outer lock")
	assert.Equal(t, want, got.settings, "LockTarget, the outer lock: connection settings")
}

func TestEveryConnectionSettingChangesSessionCacheKey(t *testing.T) {
	for name, values := range everySetting(t).toLayer() {
		var one Target
		one.settings.override(Layer{name: values})
		assert.NotEqual(t, new(Target).Key(), one.Key(), "session key with --%s", name)
	}
}
