package target

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/testutil/must"
)

// nestedResolver returns the Resolver of a command that runs under a command on the target outer.
func nestedResolver(r *Resolver, outer *Target) *Resolver {
	env := make(map[string]string)
	for _, entry := range r.SafeguardEnvironment(outer) {
		name, value, _ := strings.Cut(entry, "=")
		env[name] = value
	}
	return &Resolver{Getenv: func(name string) string { return env[name] }}
}

func TestNestedCommandInheritsSafeguardsIfItCanReachTheSameZnodes(t *testing.T) {
	for _, readOnly := range []bool{true, false} {
		outer := &Target{Servers: []string{"a:1", "b:1"}, Chroot: "/app", ReadOnly: readOnly, Protected: !readOnly}
		child := nestedResolver(&Resolver{Getenv: func(string) string { return "" }}, outer)
		grandchild := nestedResolver(child, &Target{Servers: []string{"other:1"}, ReadOnly: true})

		for servers, inherits := range map[string]bool{
			"a:1,b:1/app": true, "a:1,b:1": true, "a:1,b:1/app/below": true, "b:1/app": true, "c:1,a:1/app": true,
			"a:1,b:1/ap": false, "a:1,b:1/apple": false, "a:2/app": false, "c:1/app": false,
		} {
			for name, r := range map[string]*Resolver{"child": child, "grandchild": grandchild} {
				got := must.Get(r.lookupTarget(t.Context(), Ensemble{Servers: servers}))(t)
				r.inheritSafeguards(got)
				assert.Equal(t, inherits && outer.ReadOnly, got.ReadOnly, "ReadOnly of a %s on %s", name, servers)
				assert.Equal(t, inherits && outer.Protected, got.Protected, "Protected of a %s on %s", name, servers)
			}
		}
	}
}
