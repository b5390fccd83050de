//go:build linux || darwin

package work_test

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/ptytest"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/recipes/pool"
)

// Text output includes a job's payload or host name only if stdout is a terminal.
func TestJobListsShowPayloadAndHostOnlyOnATerminal(t *testing.T) {
	testkind.SkipIfShort(t)
	t.Parallel()
	servers, env := clustertest.Start(t, 1), cmdtest.Env(t.TempDir())
	command := func(line string) *exec.Cmd {
		cmd := exec.Command(os.Args[0], append([]string{"-z", servers}, strings.Fields(line)...)...)
		cmd.Env = env
		return cmd
	}
	piped := func(line string) string {
		cmd := command(line)
		out, err := cmd.CombinedOutput()
		if err != nil && cmd.ProcessState.ExitCode() != 1 { // exit code 1 means that a job failed, which is expected
			t.Fatalf("running %q: %v, want exit code 0 or 1\n%s", line, err, out)
		}
		return string(out)
	}

	piped("queue push /queue broken.wav")
	piped("queue work /queue --until-empty --tries 1 -- false")
	piped("pool cancel /pool " + piped("pool submit /pool broken.wav"))
	piped("lock run /failed --id nightly --once-per 1h --history 3 -- false")
	piped("lock run /done --id nightly --once-per 1h -- true")

	host, _ := os.Hostname()
	for line, want := range map[string]string{
		"queue dead /queue": "broken.wav", "pool ls /pool": "broken.wav", "pool wait /pool": "broken.wav", "pool wait /pool -f": "broken.wav",
		"lock ls /failed --history": host + ":", "status /failed": host + ":", "status /done": host + ":",
	} {
		w := ptytest.StartSized(t, command(line), 24, 250)
		w.Expect(want)
		w.Ends()

		assert.NotContains(t, piped(line), want, "piped output of %q", line)
		if out := piped(line + " -o json"); !strings.HasPrefix(line, "pool wait") {
			assert.Contains(t, out, want, "JSON output of %q", line)
		}
	}
}

func TestDeletingTaskResultDoesNotChangeCountOfFinishedTasks(t *testing.T) {
	t.Parallel()
	ctx, conn := t.Context(), testzk.Dial(t, clustertest.Start(t, 1))
	ids, err := pool.Submit(ctx, conn, "/pool", []pool.Task{{ID: "job"}})
	require.NoError(t, err)
	before, err := pool.Look(ctx, conn, "/pool")
	require.NoError(t, err)

	require.NoError(t, pool.Cancel(ctx, conn, "/pool", ids))
	must.Get(pool.Forget(ctx, conn, "/pool", []pool.Result{{Task: "job", State: "dead"}}))(t)

	after := must.Get(pool.Look(ctx, conn, "/pool"))(t)
	assert.Zero(t, after.Dead, "dead tasks after Forget")
	assert.Equal(t, before.Ends+1, after.Ends, "finished tasks after Cancel and Forget")
}
