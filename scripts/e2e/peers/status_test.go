package peers_test

import (
	"context"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/recipes"
)

// busyRecipes is the status of curator/Busy.java, kazoo/busy.py and the clients of this test, without times.
const busyRecipes = `curator/barrier barrier waiting members 1: c
curator/delay queue waiting backlog 1, delayed 1
curator/election election led leader c1, waiters 1
curator/group group active members 1: c1
curator/id queue waiting backlog 1
curator/lock lock held holder c, waiters 1
curator/priority queue waiting backlog 1
curator/rw lock held holders c c z
curator/semaphore semaphore held permits 2, holders c c, waiters 1
curator/simple queue waiting backlog 1
kazoo/barrier barrier waiting members 1: k1
kazoo/election lock held holder k1
kazoo/lock lock held holder k1, waiters 2
kazoo/locking queue running backlog 2, running 1
kazoo/party group active members 1: k1
kazoo/queue queue waiting backlog 1
kazoo/rw lock held holders k1 k2, waiters 1
kazoo/semaphore semaphore held permits 2 of 2, holders k1 k2, waiters 1
kazoo/shallow group active members 1: k1
zooctl/election election led leader z
zooctl/lock lock held holder z
`

// statusBesideAllLibraries runs 'zooctl status' while clients of zooctl, Curator and kazoo hold and wait.
func statusBesideAllLibraries(t *testing.T, e ensemble, classes string) {
	testkind.Repeated(t)
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	t.Cleanup(cancel) // after the programs have ended
	python, err := filepath.Abs("../../../.cache/venv/bin/python")
	if err != nil {
		t.Fatal(err)
	}
	kazoo := join(t, exec.CommandContext(ctx, python, "-B", "kazoo/busy.py", e.servers))
	curator := join(t, exec.CommandContext(ctx, e.java[0], "-XX:TieredStopAtLevel=1", "-cp", classes, "Busy", e.servers))
	zooctl := buildZooctl(t)
	kazoo.says(t, "busy")
	curator.says(t, "busy")
	conn := clustertest.Dial(t, e.servers)
	for path, kind := range map[string]recipes.Kind{
		"zooctl/lock": recipes.Mutex, "zooctl/election": recipes.Latch, "curator/rw": recipes.Reader, "kazoo/lock": recipes.Mutex,
	} {
		if _, err := recipes.Enter(ctx, conn, []string{"/status/" + path}, recipes.LockOptions{Kind: kind, Data: []byte("z")}); err != nil {
			t.Fatal(err)
		}
	}
	varying := regexp.MustCompile(`(?m)^/status/| \(since \S+Z\)`)
	for end := time.Now().Add(time.Minute); ; time.Sleep(100 * time.Millisecond) { // the threads queue in their own time
		out, err := output(exec.CommandContext(ctx, zooctl, "-z", e.servers, "status", "/status", "--older", "1h"))
		got := strings.ReplaceAll(varying.ReplaceAllString(out, ""), "\t", " ")
		if err == nil && got == busyRecipes {
			t.Log("\n" + out)
			return
		}
		if err != nil || time.Now().After(end) {
			t.Fatalf("%v\n%s", err, got)
		}
	}
}
