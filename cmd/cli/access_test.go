package cli

import (
	"io"
	"reflect"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/config"
	"github.com/zooctl/zooctl/internal/enclosing"
)

// everySetting has a value for each setting, and relative names of files.
func everySetting(t *testing.T) accessSettings {
	s := accessSettings{
		Auth: []string{"digest:@id", "kerberos"}, DefaultACL: "digest:u:@id:r", MaxBuffer: 2048,
		TLS: config.TLS{
			On: new(true), CA: "ca", Cert: "cert", Key: "key", Password: "@store", Name: "n",
			CAPassword: "@trust", Versions: "TLSv1.2", Ciphers: "TLS_AES_128_GCM_SHA256",
		},
		Kerberos: config.Kerberos{Principal: "p", Service: "s", ServerRealm: "R", Canonicalize: new(false), Krb5Conf: "conf", Cache: "FILE:cc"},
	}
	if got, want := len(s.layer()), len(accessFlags()); got != want {
		t.Fatalf("%d of %d settings have a value", got, want)
	}
	return s
}

func appIn(t *testing.T, env []string) *App {
	a := New(nil, io.Discard, io.Discard, func(name string) string { return enclosing.Lookup(env, name) }, nil)
	root := &cobra.Command{}
	a.GlobalFlags(root.PersistentFlags())
	for _, name := range accessFlags() {
		if root.PersistentFlags().Lookup(name) == nil {
			t.Fatalf("there is no flag --%s", name)
		}
	}
	if err := a.completeSettings(root); err != nil {
		t.Fatal(err)
	}
	return &a
}

func TestEverySettingReachesItsEnsembleAndNoOther(t *testing.T) {
	given := everySetting(t)
	dir := t.TempDir()
	t.Chdir(dir)
	want, err := given.absolute()
	if files := strings.Count((&Target{access: want}).key(), dir); err != nil || files != 9 {
		t.Fatalf("%d absolute names in %v: %v", files, want, err)
	}
	env := appIn(t, nil).childEnvironment(&Target{servers: []string{"a:1", "b:1"}, access: given})
	t.Chdir(t.TempDir())
	for servers, want := range map[string]accessSettings{"": want, "b:1/app": want, "c:1": {}, "a:1,c:1": {}} {
		child := appIn(t, env)
		child.Line.Ensemble.Servers = servers
		if got, err := child.Target(t.Context()); err != nil || !reflect.DeepEqual(got.access, want) {
			t.Errorf("-z %s: %v, %v", servers, got.access.layer(), err)
		}
	}

	// --fenced checks the outer lock from below a lock on another ensemble.
	inner := appIn(t, appIn(t, env).childEnvironment(&Target{servers: []string{"c:1"}}))
	if got, err := inner.Target(t.Context()); err != nil || len(got.access.layer()) > 0 {
		t.Errorf("the inner ensemble: %v, %v", got.access.layer(), err)
	}
	if got, err := inner.lockTarget(t.Context(), enclosing.Ensemble{Servers: "a:1,b:1"}); err != nil || !reflect.DeepEqual(got.access, want) {
		t.Errorf("the outer lock: %v, %v", got.access.layer(), err)
	}
}

func TestSessionsWithDifferentSettingsAreNotShared(t *testing.T) {
	for name, values := range everySetting(t).layer() {
		var one Target
		if one.access.overrule(layer{name: values}); one.key() == new(Target).key() {
			t.Errorf("--%s does not count", name)
		}
	}
}
