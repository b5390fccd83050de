//go:build linux || darwin

package work_test

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/recipes/pool"
	"github.com/zooctl/zooctl/shell/ptytest"
)

func TestOnlyTerminalsShowTheInputAndHostOfFailedWork(t *testing.T) {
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
		if err != nil && cmd.ProcessState.ExitCode() != 1 { // 1 reports the failed work
			t.Fatalf("%s: %v\n%s", line, err, out)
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
		if out := piped(line); strings.Contains(out, want) {
			t.Errorf("%s prints %q into a pipe: %s", line, want, out)
		}
		if out := piped(line + " -o json"); !strings.Contains(out, want) && !strings.HasPrefix(line, "pool wait") {
			t.Errorf("%s -o json lacks %q: %s", line, want, out)
		}
	}
}

func TestForgottenResultsDoNotCountAsFinishedTasks(t *testing.T) {
	t.Parallel()
	ctx, conn := t.Context(), clustertest.Dial(t, clustertest.Start(t, 1))
	ids, err := pool.Submit(ctx, conn, "/pool", []pool.Task{{ID: "job"}})
	if err != nil {
		t.Fatal(err)
	}
	before, err := pool.Look(ctx, conn, "/pool")
	if err != nil {
		t.Fatal(err)
	}
	if err := pool.Cancel(ctx, conn, "/pool", ids); err != nil {
		t.Fatal(err)
	}
	if err := pool.Forget(ctx, conn, "/pool", []pool.Result{{Task: "job", State: "dead"}}); err != nil {
		t.Fatal(err)
	}
	if s, err := pool.Look(ctx, conn, "/pool"); err != nil || s.Dead != 0 || s.Ends != before.Ends+1 {
		t.Errorf("Look = %+v, %v; want no result and Ends = %d", s, err, before.Ends+1)
	}
}
