package target

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/cmd/internal/config"
	"github.com/zooctl/zooctl/internal/testutil/dnstest"
)

// Several saved connection contexts can list the same servers. If any of those contexts is read-only, zooctl treats the
// ensemble as read-only. The credentials come from the most recently used context.
func TestReadOnlyProfileOverridesWritableProfileForSameServers(t *testing.T) {
	dnstest.Install(t, dnstest.Zone{}) // use a fake DNS resolver, because comparing ensembles may look up host names
	r := &Resolver{Getenv: func(string) string { return "" }, Pinned: &PinnedEnsemble{}}
	use := func(name string, readOnly bool, servers ...string) {
		used, err := contextTarget(name, config.Context{Servers: servers, ReadOnly: readOnly, Auth: []string{"digest:env:" + name}})
		require.NoError(t, err)
		r.Pinned.usedContexts = append(r.Pinned.usedContexts, used)
	}
	use("strict", true, "a:1", "b:1")
	use("latest", false, "a:1", "b:1")
	use("partial", false, "a:1")

	member := Ensemble{Servers: "a:1,b:1"}
	r.Pinned, _ = r.PinAsMember(member)
	got, err := r.lookupTarget(t.Context(), member)
	require.NoError(t, err)
	want := []string{"digest:env:latest"}
	assert.True(t, got.ReadOnly, "lookupTarget: ReadOnly")
	assert.Equal(t, want, got.settings.Auth, "lookupTarget: Auth")
}

func TestHostInSRVRecordsKeepsTheSafeguardsOfItsContext(t *testing.T) {
	records := dnstest.InstallRecords(t, "127.0.0.1:1")
	used, err := contextTarget("prod", config.Context{Servers: []string{records.Address}, ReadOnly: true})
	require.NoError(t, err)
	r := &Resolver{Getenv: func(string) string { return "" }, Pinned: &PinnedEnsemble{usedContexts: []*Target{used}}}

	for addr, want := range map[string]bool{"127.0.0.1:1": true, "127.0.0.1:2": false} {
		_, origin := r.PinAsMember(Ensemble{Servers: records.Server(addr)})
		assert.Equal(t, want, origin != nil, "%s belongs to the context", addr)
	}
}

func TestChildProcessGetsTheNameOfSRVRecords(t *testing.T) {
	records := dnstest.InstallRecords(t, "127.0.0.1:1")
	used, err := contextTarget("prod", config.Context{Servers: []string{records.Address}, Chroot: "/app"})
	require.NoError(t, err)

	r := &Resolver{Getenv: func(string) string { return "" }}
	assert.Contains(t, r.ChildEnvironment(used), "ZOOCTL_SERVERS="+records.Address+"/app", "ChildEnvironment")
}
