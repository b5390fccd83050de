package cmd_test

import (
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/scripts/scripttest"
)

// TestZnodeCommandsPassTheirTestScriptsOnOldZooKeeperVersions runs the scripts of the bulk read and write commands on
// Apache ZooKeeper versions before 3.7. Version 3.5 lacks multiRead, addWatch and getAllChildrenNumber. Version 3.4
// also lacks containers and TTLs.
func TestZnodeCommandsPassTheirTestScriptsOnOldZooKeeperVersions(t *testing.T) {
	testkind.ApacheJars(t, "it starts older versions")
	testkind.NewestApache(t)

	versions := []string{"3.4"} // 3.4 lacks the most request types, so it exercises all of the client's fallbacks
	if testkind.Nightly() {
		versions = append(versions, "3.5", "3.6")
	}
	names := []string{
		"acl_set", "count", "create", "du", "export", "find", "get", "grep", "import", "mirror", "quota_set", "rm", "set", "tree", "txn", "update", "wait", "watch",
	}

	for _, version := range versions {
		t.Run(version, func(t *testing.T) {
			scripts := []string{"internal/coord/testdata/script/lock_run.txtar"}
			if version == "3.4" {
				scripts = append(scripts, "testdata/zookeeper34.txtar")
			}
			for _, name := range names {
				if version != "3.4" || (name != "create" && name != "txn") { // these two scripts need container znodes, which 3.4 lacks
					scripts = append(scripts, "internal/znode/testdata/script/"+name+".txtar")
				}
			}

			dist, err := filepath.Abs("../.cache/others/zookeeper-" + version)
			require.NoError(t, err)
			t.Setenv("ZOOCTL_TEST_DIST", dist)
			scripttest.Start(t).Run(t, "cli", false, scripts)
		})
	}
}
