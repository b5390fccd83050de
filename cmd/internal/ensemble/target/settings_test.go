package target

import (
	"reflect"
	"strings"
	"testing"

	"github.com/zooctl/zooctl/cmd/config"
	"github.com/zooctl/zooctl/internal/zk/lockenv"
)

// everySetting has a value for each setting, and relative names of files.
func everySetting(t *testing.T) Settings {
	s := Settings{
		Auth: []string{"digest:@id", "kerberos"}, DefaultACL: "digest:u:@id:r", MaxBuffer: 2048,
		TLS: config.TLS{
			On: new(true), CA: "ca", Cert: "cert", Key: "key", Password: "@store", Name: "n",
			CAPassword: "@trust", Versions: "TLSv1.2", Ciphers: "TLS_AES_128_GCM_SHA256",
		},
		Kerberos: config.Kerberos{Principal: "p", Service: "s", ServerRealm: "R", Canonicalize: new(false), Krb5Conf: "conf", Cache: "FILE:cc"},
	}
	if got, want := len(s.toLayer()), len(SettingFlags()); got != want {
		t.Fatalf("%d of %d settings have a value", got, want)
	}
	return s
}

func resolverIn(env []string) *Resolver {
	return &Resolver{Getenv: func(name string) string { return lockenv.Lookup(env, name) }}
}

func resolve(t *testing.T, r *Resolver) *Target {
	t.Helper()
	chosen, _, err := r.Choose()
	if err != nil {
		t.Fatal(err)
	}
	found, err := r.Resolve(t.Context(), chosen)
	if err != nil {
		t.Fatal(err)
	}
	return found
}

func TestEverySettingReachesItsEnsembleAndNoOther(t *testing.T) {
	given := everySetting(t)
	dir := t.TempDir()
	t.Chdir(dir)
	want, err := given.withAbsolutePaths()
	if files := strings.Count((&Target{settings: want}).Key(), dir); err != nil || files != 9 {
		t.Fatalf("%d absolute names in %v: %v", files, want, err)
	}
	env := resolverIn(nil).ChildEnvironment(&Target{Servers: []string{"a:1", "b:1"}, settings: given})
	t.Chdir(t.TempDir())
	for servers, want := range map[string]Settings{"": want, "b:1/app": want, "c:1": {}, "a:1,c:1": {}} {
		child := resolverIn(env)
		child.Named.Servers = servers
		if got := resolve(t, child); !reflect.DeepEqual(got.settings, want) {
			t.Errorf("-z %s: %v", servers, got.settings.toLayer())
		}
	}

	// --fenced checks the outer lock from below a lock on another ensemble.
	inner := resolverIn(resolverIn(env).ChildEnvironment(&Target{Servers: []string{"c:1"}}))
	if got := resolve(t, inner); len(got.settings.toLayer()) > 0 {
		t.Errorf("the inner ensemble: %v", got.settings.toLayer())
	}
	if got, err := inner.LockTarget(t.Context(), lockenv.Ensemble{Servers: "a:1,b:1"}, resolve(t, inner)); err != nil || !reflect.DeepEqual(got.settings, want) {
		t.Errorf("the outer lock: %v, %v", got.settings.toLayer(), err)
	}
}

func TestSessionsWithDifferentSettingsAreNotShared(t *testing.T) {
	for name, values := range everySetting(t).toLayer() {
		var one Target
		if one.settings.override(Layer{name: values}); one.Key() == new(Target).Key() {
			t.Errorf("--%s does not count", name)
		}
	}
}
