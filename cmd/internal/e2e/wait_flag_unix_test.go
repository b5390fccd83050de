//go:build linux || darwin

package e2e_test

import (
	"fmt"
	"maps"
	"os"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/recipes/queue"
)

// zeroWaitCases has an entry for each command with the --wait flag. An entry consists of setup command lines, arguments
// that make the command wait forever, and optionally arguments that make it succeed immediately.
var zeroWaitCases = map[string]struct {
	prepare         []string
	blocks, returns string
}{
	"wait":           {nil, "/p", "/"},
	"health":         {nil, "-z DEAD_SERVER", "--alone"},
	"lock run":       {[]string{"create -p /p/lock-0000000000"}, "/p -- true", "/q -- true"},
	"lock hold":      {[]string{"create -p /p/lock-0000000000"}, "/p --pid PID", ""},
	"semaphore run":  {[]string{"semaphore take /p --id a --permits 1"}, "/p --permits 1 -- true", "/q --permits 1 -- true"},
	"semaphore take": {[]string{"semaphore take /p --id a --permits 1"}, "/p --id b", "/q --id b --permits 1"},
	"elect run":      {[]string{"create -p /p/_c_0-latch-0000000000"}, "/p -- true", "/q -- true"},
	"elect resign":   {[]string{"create -p /p/_c_0-latch-0000000000"}, "/p", ""},
	"barrier wait":   {[]string{"barrier set /p"}, "/p", "/q"},
	"barrier enter":  {nil, "/p -n 2", "/q -n 1"},
	"barrier run":    {nil, "/p -n 2 -- true", "/q -n 1 -- true"},
	"latch wait":     {[]string{"latch create /p 1"}, "/p", ""},
	"group wait":     {nil, "/p", ""},
	"queue pop":      {[]string{"queue push /q x"}, "/p", "/q"},
	"queue push":     {nil, "/p x", "/q x"}, // the test fills /p
	"pool wait":      {[]string{"pool submit /p x", "pool init /q"}, "/p", "/q"},
	"pool drain":     {[]string{"pool init /p", "create -p /p/workers/w {}", "pool init /q"}, "/p", "/q"},
}

// fillQueue adds as many items as a queue accepts.
func fillQueue(t *testing.T, servers, path string) {
	t.Helper()
	q := must.Get(queue.Open(testzk.Dial(t, servers), queue.Place{Path: path}))(t)
	must.Get(q.PushInBatches(t.Context(), make([][]byte, queue.MaxEntries), queue.PushOptions{}))(t)
}

func TestEveryCommandIsListedInZeroWaitCases(t *testing.T) {
	t.Parallel()
	unused := maps.Clone(zeroWaitCases)

	for name, c := range commandsWithFlag("wait") {
		if _, ok := zeroWaitCases[name]; !ok {
			t.Errorf("%s has -w: add it to zeroWaitCases in cmd/internal/e2e/wait_flag_unix_test.go", name)
		}
		assert.True(t, spec.HasWaitFlag(c), "the file of %s must declare -w with spec.WaitFlag", name)
		delete(unused, name)
	}

	assert.Empty(t, unused, "unused entries of zeroWaitCases in cmd/internal/e2e/wait_flag_unix_test.go")
}

func TestBlockingCommandsReturnImmediatelyIfWaitFlagIsZero(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	servers := clustertest.Start(t, 1)
	deadServer := fmt.Sprint("127.0.0.1:", cmdtest.FreePorts(t, 1)[0])

	for name, lines := range zeroWaitCases {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			root := "/" + strings.ReplaceAll(name, " ", "-")
			expand := strings.NewReplacer(" /p", " "+root+"-p", " /q", " "+root+"-q", "DEAD_SERVER", deadServer, "PID", strconv.Itoa(os.Getpid()))
			run := func(line string, want int) {
				t.Helper()
				start := cmdtest.Start
				if strings.Contains(line, "DEAD_SERVER") {
					start = cmdtest.StartWithDefaultConnectTimeout
				}
				start(t, servers, strings.Fields(expand.Replace(line))...).ExpectExit(want)
			}

			for _, line := range lines.prepare {
				run(line, exit.OK)
			}
			if name == "queue push" {
				fillQueue(t, servers, root+"-p")
			}

			run(name+" -w 0 "+lines.blocks, exit.NotNow)
			if lines.returns != "" {
				run(name+" -w 0 "+lines.returns, exit.OK)
			}
		})
	}
}
