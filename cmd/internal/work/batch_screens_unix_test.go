//go:build linux || darwin

package work_test

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/cmd/internal/screen/screentest"
	"github.com/zooctl/zooctl/internal/testutil/hinttest"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/ptytest"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/recipes/pool"
)

const recordings = "/srv/media/incoming/2026/12/customer-0042/"

// ensemble runs command lines, whose words are separated by spaces, against one server.
type ensemble struct {
	t       *testing.T
	servers string
}

func startEnsemble(t *testing.T) ensemble { return ensemble{t, clustertest.Start(t, 1)} }

func (e ensemble) command(line string, args ...string) *exec.Cmd {
	cmd := cmdtest.Command(e.t.TempDir(), append(strings.Fields(line), args...)...)
	cmd.Env = append(cmd.Env, "ZOOCTL_SERVERS="+e.servers, "ZOOCTL_PAGER=cat", "NO_COLOR=1")
	return cmd
}

// piped returns what line prints if it has no terminal.
func (e ensemble) piped(line string, status int) (stdout, stderr string) {
	e.t.Helper()
	var out, messages bytes.Buffer
	cmd := e.command(line)
	cmd.Stdout, cmd.Stderr = &out, &messages
	_ = cmd.Run() // the exit code is checked below
	require.Equal(e.t, status, cmd.ProcessState.ExitCode(), "exit code of %q; stderr: %s", line, &messages)
	return out.String(), messages.String()
}

// onTerminal returns what line prints on a terminal of the given width. The command selects its ensemble with a flag,
// so that its hints do too.
func (e ensemble) onTerminal(line string, columns uint16) string {
	e.t.Helper()

	// The marker shows that all output has been read.
	const marker = "(exited)"
	zooctl := e.command(line, "-z", e.servers)
	cmd := exec.Command("sh", append([]string{"-c", `"$@"; echo "` + marker + `"`, "sh"}, zooctl.Args...)...)
	cmd.Env = zooctl.Env

	w := ptytest.StartSized(e.t, cmd, 24, columns)
	w.Until("the end of "+line, func() bool { return strings.Contains(w.Seen(), marker) })
	output, _, _ := strings.Cut(w.Seen(), marker)
	return output
}

// The durations, and with them the width of their column, differ between runs.
var tookColumn = regexp.MustCompile(`(?m) +[\d.]+(µs|ms|s)$`)

func maskTook(screen string) string { return tookColumn.ReplaceAllString(screen, "  9ms") }

func TestPoolWaitShowsOneDeadTaskAmongAHundred(t *testing.T) {
	testkind.SkipIfShort(t)
	t.Parallel()
	e := startEnsemble(t)
	var tasks []pool.Task
	for i := 1; i <= 100; i++ {
		tasks = append(tasks, pool.Task{ID: fmt.Sprintf("convert-recording-%03d", i), Payload: fmt.Appendf(nil, "%stake-%d.wav", recordings, i), Tries: 1})
	}
	must.Get(pool.Submit(t.Context(), testzk.Dial(t, e.servers), "/p", tasks))(t)

	// The last task runs until the test deletes the file that the task has created.
	running := filepath.Join(t.TempDir(), "running")
	worker := e.command("pool worker /p --id web1 --until-empty -- sh -c", `case $ZOOCTL_ITEM in
		*-17.wav) echo "ffmpeg: Invalid data found when processing input" >&2; exit 3;;
		*-100.wav) touch "$0"; while test -e "$0"; do sleep 0.1; done;;
	esac`, running)
	ptytest.Start(t, worker)
	testwait.Until(t, "the last task runs", cmdtest.FileExists(running))

	named := screentest.Start(t, e.command("pool wait /p convert-recording-016 convert-recording-017 convert-recording-100"), 80, 12)
	withoutDead := screentest.Start(t, e.command("pool wait /p convert-recording-016 convert-recording-100"), 80, 12)
	screens := make(map[int]*screentest.Screen)
	for _, columns := range []int{80, 160} {
		screens[columns] = screentest.Start(t, e.command("pool wait /p"), columns, 12)
	}
	for columns, screen := range screens {
		screen.Golden(fmt.Sprintf("pool_wait_running_%d.txt", columns), "99 of 100")
	}
	named.Shows("] 2 of 3 finished, 1 dead\n")
	withoutDead.Shows("] 1 of 2 finished\n")

	require.NoError(t, os.Remove(running))
	for columns, screen := range screens {
		screen.Golden(fmt.Sprintf("pool_wait_end_%d.txt", columns), "retries them", maskTook)
		assert.Equal(t, 1, screen.Ends(), "exit code at %d columns", columns)
		assert.Less(t, strings.Count(screen.Seen(), "\n"), 120, "lines printed at %d columns", columns)
	}
}

func TestPoolWaitCountsDeadTasksOnlyOnATerminal(t *testing.T) {
	testkind.SkipIfShort(t)
	t.Parallel()
	e := startEnsemble(t)
	e.piped("pool submit /p --id good --tries 1 true", 0)
	e.piped("pool submit /p --id bad --tries 1 false", 0)
	e.piped("pool worker /p --until-empty -- sh", 0)

	for line, want := range map[string]string{
		"pool wait /p --text":  "1 of 2 tasks is dead; ",
		"pool wait /p -f":      "1 of 2 tasks is dead; ",
		"pool wait /p -o wide": "1 of 2 tasks is dead; ",
		"pool wait /p --halt":  "1 of 2 finished tasks is dead; ",
		"pool wait /p bad":     "1 of 1 task is dead; ",
	} {
		assert.Contains(t, e.onTerminal(line, 200), want, "output of %q", line)
	}

	for _, line := range []string{"pool wait /p good", "pool wait /p --quiet", "pool wait /p -o json"} {
		assert.NotContains(t, e.onTerminal(line, 200), "zooctl:", "output of %q", line)
	}

	stdout, stderr := e.piped("pool wait /p", 1)
	assert.Regexp(t, `^good\tdone\t0\t1\t\S+\t\S+\t\nbad\tdead\t1\t1\t\S+\t\S+\texit code 1\n$`, stdout, "piped stdout")
	assert.Empty(t, stderr, "piped stderr")

	summary := e.onTerminal("pool wait /p", 200)
	assert.Contains(t, hinttest.Follow(t, "work.handleDeadTasks", summary), "bad\tdead", "list of dead tasks")
	hinttest.Follow(t, "work.handleDeadTasks:2", summary)
	waiting, _ := e.piped("pool ls /p --state waiting", 0)
	assert.Contains(t, waiting, "bad\t", "waiting tasks after the suggested retry")

	// The hint would lead to an empty list after --forget.
	e.piped("pool cancel /p bad", 0)
	assert.Contains(t, e.onTerminal("pool wait /p --forget", 200), "1 of 2 tasks is dead\r\n", "output with --forget")
}

func TestListsKeepTheEndOfALongInput(t *testing.T) {
	testkind.SkipIfShort(t)
	t.Parallel()
	e := startEnsemble(t)

	long := strings.Repeat(recordings, 8)
	inputs := []string{long + "take-17.wav", long + "take-18.wav"}
	for _, input := range inputs {
		e.piped("queue push /q "+input, 0)
		e.piped("pool submit /p --tries 1 "+input, 0)
	}
	e.piped("queue work /q --tries 1 --until-empty -- false", 1)
	e.piped("pool worker /p --until-empty -- false", 0)

	for _, line := range []string{"queue dead /q", "pool ls /p", "pool wait /p", "pool wait /p -f"} {
		narrow := e.onTerminal(line, 80)
		for _, want := range []string{"take-17.wav", "take-18.wav", "exit code 1"} {
			assert.Contains(t, narrow, want, "output of %q", line)
		}
		assert.NotContains(t, narrow, long, "output of %q", line)

		wide := e.onTerminal(line+" -o wide", 80)
		for _, input := range inputs {
			assert.Contains(t, wide, input, "output of %q with -o wide", line)
		}
	}

	stdout, _ := e.piped("pool ls /p -o json", 0)
	assert.Contains(t, stdout, long[:200]+`…"`, "input in the JSON output of pool ls")

	e.piped("pool submit /p next", 0)
	mixed := e.onTerminal("pool ls /p", 80)
	assert.Regexp(t, `(?s)waiting +needs a worker.*take-17.wav +dead +exit code 1`, mixed, "output of pool ls with waiting and dead tasks")
}

func TestQueueLsMentionsDeadItemsOnlyOnATerminal(t *testing.T) {
	testkind.SkipIfShort(t)
	t.Parallel()
	e := startEnsemble(t)
	for _, queue := range []string{"/kazoo", "/curator --layout curator --lock-path /locks"} {
		e.piped("queue push "+queue+" broken.wav", 0)
		assert.NotContains(t, e.onTerminal("queue ls "+queue, 200), "zooctl:", "output without dead items")

		e.piped("queue work "+queue+" --tries 1 --until-empty -- false", 1)
		output := e.onTerminal("queue ls "+queue, 200)
		assert.Contains(t, output, "no items are left, but 1 item has failed permanently", "output for an empty queue")
		assert.Equal(t, 1, strings.Count(output, "zooctl:"), "number of notices in %q", output)
		assert.Contains(t, hinttest.Follow(t, "work.listDeadLetters", output), "letter-", "list of dead letters")

		stdout, stderr := e.piped("queue ls "+queue, 0)
		assert.Empty(t, stdout+stderr, "piped output")
	}

	e.piped("queue push /kazoo next.wav", 0)
	assert.Regexp(t, `(?s)waiting.*/kazoo: 1 item has failed`, e.onTerminal("queue ls /kazoo", 200), "output for a queue with items")
	assert.NotContains(t, e.onTerminal("queue ls /kazoo -o json", 200), "failed", "JSON output")
}

func TestQueuePushReportsASkippedDuplicateOnlyOnATerminal(t *testing.T) {
	testkind.SkipIfShort(t)
	t.Parallel()
	e := startEnsemble(t)
	const push = "queue push /q report.csv --id monday"
	assert.Empty(t, e.onTerminal(push, 200), "output of the first push")
	assert.Contains(t, e.onTerminal(push, 200), `skipped, because an item with the ID "monday"`, "output of the second push")
	assert.Empty(t, e.onTerminal(push+" --quiet", 200), "output with --quiet")

	stdout, stderr := e.piped(push, 0)
	assert.Empty(t, stdout+stderr, "piped output")
}

func TestStatusWithoutAPathPointsToHealthOnlyOnATerminal(t *testing.T) {
	testkind.Embedded(t, "the suggested health check must find nothing to report")
	testkind.SkipIfShort(t)
	t.Parallel()
	e := startEnsemble(t)
	e.piped("queue push /q item", 0)
	hinttest.Follow(t, "work.alsoCheckServers", e.onTerminal("status", 200))

	for _, line := range []string{"status /", "status -o json", "status -o nagios", "status -o prometheus"} {
		assert.NotContains(t, e.onTerminal(line, 200), "zooctl:", "output of %q", line)
	}
	_, stderr := e.piped("status", 0)
	assert.Empty(t, stderr, "piped stderr")
}
