package localcluster

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
)

// Apache ZooKeeper listens on all addresses, for clients and for its AdminServer, unless zoo.cfg prevents that.
func TestApacheEngineConfiguresLoopbackAndFsync(t *testing.T) {
	t.Parallel()
	for _, noSync := range []bool{false, true} {
		dir := t.TempDir()
		require.NoError(t, apacheEngine{}.prepare(nodeConfig{id: 1, dir: dir, host: loopback, noSync: noSync}))
		lines := strings.Split(string(must.Get(os.ReadFile(filepath.Join(dir, "zoo.cfg")))(t)), "\n")
		assert.Subset(t, lines, []string{"clientPortAddress=127.0.0.1", "admin.enableServer=false"}, "lines of zoo.cfg")
		assert.Equal(t, noSync, slices.Contains(lines, "forceSync=no"), "whether zoo.cfg has forceSync=no")
	}
}

func TestInstallationsAreSortedByVersion(t *testing.T) {
	t.Parallel()
	want := []string{"/opt/zookeeper-3.10.0-bin", "/opt/zookeeper-3.9.10-bin", "/opt/zookeeper-3.9.6-bin", "/opt/zookeeper-3.4.14", "/opt/zookeeper"}
	got := slices.Sorted(slices.Values(want))
	sortNewestFirst(got)
	assert.Equal(t, want, got, "order of the installations")
}
