//go:build linux || darwin

package e2e_test

import (
	"bufio"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/localcluster/clustertest"
)

// longRunningCommands lists the commands that can run for a long time, although they have no --wait flag.
var longRunningCommands = []string{"watch", "mirror", "bench", "elect watch", "group join", "group watch", "queue work"}

// waitOnlyOnRequest lists the commands that do not wait unless --wait is given.
var waitOnlyOnRequest = []string{"health", "queue pop", "queue push"}

// extraLongRunningLines lists long-running zooctl command lines that the test runs in addition to one basic invocation
// of each subcommand. A trailing "…" means that the test must interrupt the command.
const extraLongRunningLines = `
apply app.yaml /from-file -y --watch …
apply /app /from-znodes -y --watch …
watch /app --initial -- echo changed …
group join /group --pid PID
queue push /queue --lines
queue push /queue item -w 1h
queue pop /queue -w 10ms
pool submit /pool --lines
pool worker /pool --until-empty -- true
pool shard /shards key -- echo started …
reconfig rm 9
`

func TestLongRunningCommandsPrintNameOfConnectionProfileOnce(t *testing.T) {
	testkind.Slow(t)
	testkind.SkipIfShort(t)
	t.Parallel()

	home := t.TempDir()
	defer stopOrphans(t) // the owner given to --pid outlives this test
	cmdtest.WriteFile(t, filepath.Join(home, "changes.txt"), "create /together 1\n")

	run := func(endless bool, words ...string) (messages string) {
		c := cmdtest.Command(home, words...)
		file, err := os.CreateTemp(home, "stderr") // use a file, because a background process could keep a pipe open and block Wait
		require.NoError(t, err)
		defer file.Close()
		c.Dir, c.Stderr, c.Env = home, file, append(c.Env, "VISUAL=true")

		pipe, _ := c.StdoutPipe()
		require.NoError(t, c.Start())
		defer time.AfterFunc(testwait.Timeout, func() { t.Errorf("timed out waiting for %q to exit", words); c.Process.Kill() }).Stop()

		out := bufio.NewReader(pipe)
		if endless {
			out.Peek(1)
			c.Process.Signal(os.Interrupt)
		}
		io.Copy(io.Discard, out)
		c.Wait()

		printed, _ := os.ReadFile(file.Name())
		assert.NotEqual(t, 64, c.ProcessState.ExitCode(), "%q should not be a usage error: %s", words, printed)
		return string(printed)
	}

	check := func(s stop, wantNotice bool) {
		words := slices.Concat(strings.Fields(s.name), s.args)
		if i := slices.Index(words, "PID"); i >= 0 {
			words[i] = strconv.Itoa(os.Getpid())
		}

		printed := run(s.endless, words...)
		want := 0
		if wantNotice {
			want = 1
		}
		assert.Equal(t, want, strings.Count(printed, "using context staging"),
			"number of context notices printed by %q; list a long-running command in cmd/internal/e2e/context_notice_unix_test.go: %s", words, printed)
	}

	run(false, "context", "add", "staging", "-z", clustertest.Start(t, 1))
	run(false, "context", "use", "staging")

	var checked []string
	for _, s := range stops(tour()) {
		if spec.Of(s.command).Access >= spec.AccessRead && !spec.Has(s.command, spec.ShellOnly) {
			waits := spec.HasWaitFlag(s.command) && !slices.Contains(waitOnlyOnRequest, s.name)
			check(s, waits || slices.Contains(longRunningCommands, s.name))
			checked = append(checked, s.name)
		}
	}
	assert.Subset(t, checked, longRunningCommands, "every entry in longRunningCommands should be used")

	for _, s := range stops(extraLongRunningLines) {
		check(s, true)
	}
}
