package target

import (
	"slices"
	"testing"

	"github.com/zooctl/zooctl/cmd/config"
)

func TestMemberHasTheStrictestSafeguardsAndTheLatestCredentials(t *testing.T) {
	r := &Resolver{Getenv: func(string) string { return "" }, Kept: &Kept{}}
	use := func(name string, readOnly bool, servers ...string) {
		used, err := contextTarget(name, config.Context{Servers: servers, ReadOnly: readOnly, Auth: []string{"digest:env:" + name}})
		if err != nil {
			t.Fatal(err)
		}
		r.Kept.usedContexts = append(r.Kept.usedContexts, used)
	}
	use("strict", true, "a:1", "b:1")
	use("latest", false, "a:1", "b:1")
	use("partial", false, "a:1")

	member := Ensemble{Servers: "a:1,b:1"}
	r.Kept, _ = r.KeepAsMember(member)
	got, err := r.lookupTarget(t.Context(), member)
	if err != nil {
		t.Fatal(err)
	}
	if want := []string{"digest:env:latest"}; !got.ReadOnly || !slices.Equal(got.settings.Auth, want) {
		t.Errorf("read-only %v with %q, want true with %q", got.ReadOnly, got.settings.Auth, want)
	}
}
