package pool_test

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/recipes/pool"
	"github.com/zooctl/zooctl/recipes/runner"
)

func TestWorkerPassesTaskPayloadToChildProcess(t *testing.T) {
	t.Parallel()
	if !runner.Supported() {
		t.Skip("this platform cannot run commands")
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
	startWorker(t, servers, pool.WorkerOptions{Do: pool.Command(script, pool.WithPlaceholder("{}"), pool.WithStreams(runner.Streams{KeepStdin: true}))})

	results := awaitResults(t, c)
	for id, want := range map[string]string{"line": "read a line,,a line,<a line>,3", "exact": "exact,exact,<exact>,3"} {
		r := results[id]
		assert.Equal(t, "done", r.State, "task %v: state", id)
		assert.Equal(t, want, string(r.Output), "task %v: output", id)
	}

	r := results["no argument"]
	assert.Equal(t, "dead", r.State, "task with a NUL in its payload: state")
	assert.Equal(t, "the item cannot be an argument: it contains a NUL", r.Why, "task with a NUL in its payload: failure reason")
}
