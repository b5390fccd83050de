package pool_test

import (
	"testing"

	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/recipes/pool"
	"github.com/zooctl/zooctl/recipes/runner"
)

func TestCommandGetsItsTask(t *testing.T) {
	t.Parallel()
	if !runner.Supported() {
		t.Skip("no commands here")
	}
	servers := clustertest.Start(t, 3)
	c := dial(t, servers)
	submit(t, c,
		pool.Task{ID: "line", Payload: []byte("a line"), Line: true}, pool.Task{ID: "exact", Payload: []byte("exact")},
		pool.Task{ID: "no argument", Payload: []byte("\x00")},
	)
	script := runner.Command{Argv: []string{
		"sh", "-c", `while read -r f; do printf '%s' "read $f,"; done; printf '%s' "$f,$ZOOCTL_ITEM,$1,$ZOOCTL_TRY"; test "$ZOOCTL_TRY" -gt 2 || exit 75`, "sh", "<{}>",
	}}
	work(t, servers, pool.WorkerOptions{Do: pool.CommandWith(script, "{}")})
	ended := finish(t, c)
	for id, want := range map[string]string{"line": "read a line,,a line,<a line>,3", "exact": "exact,exact,<exact>,3"} {
		if r := ended[id]; r.State != "done" || string(r.Output) != want {
			t.Errorf("%s: %q, want %q: %+v", id, r.Output, want, r)
		}
	}
	if r := ended["no argument"]; r.State != "dead" || r.Why != "the item cannot be an argument: it contains a NUL" {
		t.Errorf("%+v", r)
	}
}
