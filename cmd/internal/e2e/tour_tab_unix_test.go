//go:build linux || darwin

package e2e_test

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/cmd/internal/screen/screentest"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/localcluster/clustertest"
)

// TestEveryCommandAcceptsTabCompletedPath checks that every command accepts the trailing slash that Tab appends to a
// znode with children.
func TestEveryCommandAcceptsTabCompletedPath(t *testing.T) {
	testkind.Slow(t)
	testkind.SkipIfShort(t)
	t.Parallel()

	u := newTourRunner(t)
	servers := clustertest.Start(t, 1)
	conn := testzk.Dial(t, servers)
	w := screentest.Start(t, u.zooctl("-z", servers, "shell"), 160, 50)

	const more = "pool worker /p -- sh -c 'echo child > /dev/tty' …\npool shard /p child -- sh -c 'echo $ZOOCTL_KEY; sleep 600' …\nbrowse /p …"
	for n, s := range stops(tour() + more) {
		at := slices.IndexFunc(s.args, func(arg string) bool { return arg[0] == '/' })
		if at < 0 {
			continue
		}

		path := fmt.Sprintf("/%03d-parent", n)
		cmdtest.Create(t, conn, path+"/child")
		if s.name == "pool worker" {
			u.zooctl("-z", servers, "pool", "submit", path, "task").Run()
		}

		before := strings.Join(append([]string{s.name}, s.args[:at]...), " ")
		after := strings.ReplaceAll(strings.Join(s.args[at+1:], " "), "PID", strconv.Itoa(os.Getpid()))
		w.Until("the prompt", func() bool { return strings.HasSuffix(strings.TrimSpace(w.Text()), ">") })
		w.Send("\x0c" + before + " " + path[:5])
		described := regexp.MustCompile(path + ` .* child`)
		w.Until("the suggestion for "+s.name, func() bool { return described.MatchString(w.Text()) })

		w.Send("\t")
		w.Shows(before + " " + path + "/") // wait for the completion, or the next keys could be inserted before it

		w.Send(" " + after + " ; !echo status=$?.\r")
		ended := regexp.MustCompile(`status=\d+\.`)
		if s.endless {
			ended = regexp.MustCompile(`status=\$\?\.\n\S|q quit`) // matches the command's first output
		}
		w.Until("the output of "+s.name, func() bool { return ended.MatchString(w.Text()) })
		assert.NotRegexp(t, "status=64|bad path", w.Text(), "%s must accept the completed path", s.name)

		if s.endless {
			w.Send("\x03")
		}
	}
}
