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

	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster/clustertest"
)

// outlastSessions are the commands of the tour whose work outlasts sessions.
var outlastSessions = []string{
	"wait", "watch", "mirror", "bench", "barrier wait", "barrier enter", "barrier run", "latch wait", "lock run", "lock hold",
	"semaphore run", "semaphore take", "elect run", "elect resign", "elect watch", "group join", "group wait", "group watch",
	"queue work", "pool wait", "pool drain",
}

// alsoOutlastSessions are such lines that the tour lacks.
const alsoOutlastSessions = `
apply app.yaml /from-file -y --watch …
apply /app /from-znodes -y --watch …
watch /app --initial -- echo changed …
group join /group --pid PID
queue push /queue --lines
queue pop /queue -w 10ms
pool submit /pool --lines
pool worker /pool --until-empty -- true
pool shard /shards key -- echo started …
reconfig rm 9
`

func TestWorkThatOutlastsSessionsNamesTheChosenContextOnce(t *testing.T) {
	testkind.Slow(t)
	testkind.SkipIfShort(t)
	t.Parallel()
	home := t.TempDir()
	cmdtest.WriteFile(t, filepath.Join(home, "changes.txt"), "create /together 1\n")
	run := func(endless bool, words ...string) (messages string) {
		c := cmdtest.Command(home, words...)
		file, err := os.CreateTemp(home, "stderr") // a holder would keep a pipe open
		if err != nil {
			t.Fatal(err)
		}
		defer file.Close()
		c.Dir, c.Stderr, c.Env = home, file, append(c.Env, "VISUAL=true")
		pipe, _ := c.StdoutPipe()
		if err := c.Start(); err != nil {
			t.Fatal(err)
		}
		defer time.AfterFunc(clustertest.Patience, func() { t.Errorf("%q does not end", words); c.Process.Kill() }).Stop()
		out := bufio.NewReader(pipe)
		if endless {
			out.Peek(1)
			c.Process.Signal(os.Interrupt)
		}
		io.Copy(io.Discard, out)
		c.Wait()
		said, _ := os.ReadFile(file.Name())
		if c.ProcessState.ExitCode() == 64 {
			t.Errorf("%q has not reached the servers: %s", words, said)
		}
		return string(said)
	}
	check := func(s stop, names bool) {
		words := slices.Concat(strings.Fields(s.name), s.args)
		if i := slices.Index(words, "PID"); i >= 0 {
			words[i] = strconv.Itoa(os.Getpid())
		}
		said := run(s.endless, words...)
		if n := strings.Count(said, "using context staging"); n > 1 || (n == 1) != names {
			t.Errorf("%q names the context %d times: %s", words, n, said)
		}
	}
	run(false, "context", "add", "staging", "-z", clustertest.Start(t, 1))
	run(false, "context", "use", "staging")
	for _, s := range stops(tour) {
		if spec.Of(s.command).Access >= spec.AccessRead && !spec.Has(s.command, spec.ShellOnly) {
			check(s, slices.Contains(outlastSessions, s.name))
		}
	}
	for _, s := range stops(alsoOutlastSessions) {
		check(s, true)
	}
}
