package cmd_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/scripts/scripttest"
)

// TestOlderServers runs scripts of the commands that read and write many znodes on Apache ZooKeeper
// before 3.7. Version 3.5 knows neither multiRead nor addWatch nor a count of all children, and
// 3.4 no containers or TTLs either.
func TestOlderServers(t *testing.T) {
	if os.Getenv("ZOOCTL_TEST_ENGINE") != "apache" || (os.Getenv("ZOOCTL_TEST_DIST") == "" && !testkind.Nightly()) {
		t.Skip("make apache-3.9 and make nightly run it")
	}
	versions := []string{"3.4"} // it lacks all that the others lack
	if testkind.Nightly() {
		versions = append(versions, "3.5", "3.6")
	}
	names := []string{
		"acl_set", "count", "create", "du", "export", "find", "get", "grep", "import", "mirror", "quota_set", "rm", "set", "tree", "txn", "update", "wait", "watch",
	}
	for _, version := range versions {
		t.Run(version, func(t *testing.T) {
			scripts := []string{"coord/testdata/script/lock_run.txtar"}
			if version == "3.4" {
				scripts = append(scripts, "testdata/zookeeper34.txtar")
			}
			for _, name := range names {
				if version != "3.4" || (name != "create" && name != "txn") { // these create containers
					scripts = append(scripts, "znode/testdata/script/"+name+".txtar")
				}
			}
			dist, err := filepath.Abs("../.cache/others/zookeeper-" + version)
			if err != nil {
				t.Fatal(err)
			}
			t.Setenv("ZOOCTL_TEST_DIST", dist)
			scripttest.Start(t).Run(t, "cli", false, scripts)
		})
	}
}
