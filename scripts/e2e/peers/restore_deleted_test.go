package peers_test

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster"
)

// deletedZnodes is large enough that zkCli.sh needs three batches to delete the tree.
const deletedZnodes = 2503

// treeToDelete returns a subtree in the format of 'zooctl export', with values and some ACLs.
func treeToDelete() string {
	var b strings.Builder
	b.WriteString(`{"format":"zooctl-export/1","root":"/t"}` + "\n" + `{"path":"/t","data":"top"}` + "\n")
	for _, parent := range []string{"/t/a", "/t/b"} {
		fmt.Fprintf(&b, `{"path":%q,"acl":["world:anyone:cdrw"]}`+"\n", parent)
		for i := range (deletedZnodes - 3) / 2 {
			fmt.Fprintf(&b, `{"path":"%s/n%04d","data":"value %d"}`+"\n", parent, i, i)
		}
	}
	return fmt.Sprintf(`%s{"end":%d}`+"\n", b.String(), deletedZnodes)
}

const kazooDelete = `
import sys
from kazoo.client import KazooClient
zk = KazooClient(sys.argv[1], timeout=30)
zk.start(120)
zk.delete(sys.argv[2], recursive=True)
zk.stop()
`

// The test deletes one subtree each with zkCli.sh, kazoo and zooctl. It then restores the subtrees from the data
// directory of the running Apache ZooKeeper server.
func TestRecursiveDeleteCanBeRestoredFromTheDataDirectory(t *testing.T) {
	testkind.Tools(t)
	testkind.Repeated(t) // kazoo deletes znodes one at a time, which is too slow to repeat for each Apache version
	e := start(t, localcluster.Spec{Size: 1, Engine: "apache"})
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()

	home, program := t.TempDir(), buildZooctl(t)
	zooctl := func(args ...string) *exec.Cmd {
		cmd := exec.CommandContext(ctx, program, append([]string{"-z", e.servers}, args...)...)
		cmd.Env = append(os.Environ(), "HOME="+home, "XDG_STATE_HOME="+home, "XDG_CONFIG_HOME="+home)
		return cmd
	}

	file, data := filepath.Join(home, "tree.json"), filepath.Join(e.cluster.Folder(), "nodes", "1", "data")
	require.NoError(t, os.WriteFile(file, []byte(treeToDelete()), 0o600))

	for path, remove := range map[string]*exec.Cmd{
		"/zkcli":  exec.CommandContext(ctx, e.java[0], append(e.zkCliArgs(), "deleteall", "/zkcli")...),
		"/kazoo":  exec.CommandContext(ctx, "../../../.cache/venv/bin/python", "-c", kazooDelete, e.servers, "/kazoo"),
		"/zooctl": zooctl("rm", "-r", "--yes", "/zooctl"),
	} {
		t.Run(path[1:], func(t *testing.T) {
			run := func(cmd *exec.Cmd) string {
				t.Helper()
				out, err := output(cmd)
				if err != nil {
					t.Fatalf("%v: %v\n%s", cmd.Args, err, out)
				}
				return out
			}

			run(zooctl("import", file, path))
			before := run(zooctl("export", path, "-o", "json", "--no-counters"))
			run(remove)

			event := regexp.MustCompile(fmt.Sprintf(`(?m)^\S+Z\t0x\w+\t0x\w+\tdelete\t%s\t%d znodes$`, path, deletedZnodes))
			log := run(zooctl("disk", "log", data, path, "--fold"))
			end := log[max(len(log)-500, 0):]
			assert.Equal(t, 1, strings.Count(log, "\tdelete\t"), "delete events in the log, which ends with:\n%s", end)
			assert.True(t, event.MatchString(log), "want a line that matches %s in the log, which ends with:\n%s", event, end)

			assert.Regexp(t, fmt.Sprintf("^created %d,", deletedZnodes), run(zooctl("cp", "disk:"+data+":"+path, path, "--at", "before-delete")), "output of cp")
			assert.Equal(t, before, run(zooctl("export", path, "-o", "json", "--no-counters")), "export of the restored znodes")
		})
	}
}
