//go:build linux || darwin

package repl_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

func TestArrowAndPageKeysMoveSelectionInCompletionMenu(t *testing.T) {
	t.Parallel()
	const pageUp, pageDown, shiftTab = "\x1b[5~", "\x1b[6~", "\x1b[Z"
	servers := clustertest.Start(t, 1)
	creates := []ops.Op{ops.CreateOp("/big", nil, ops.CreateOptions{})}
	for i := 1; i <= 300; i++ {
		creates = append(creates, ops.CreateOp(fmt.Sprintf("/big/node-%03d", i), nil, ops.CreateOptions{}))
	}
	must.Get(testzk.Dial(t, servers).Multi(t.Context(), creates))(t)

	w := shellOn(t, servers)
	w.Send("get /big/")
	w.Shows("1-84 of 300")
	w.Send("\t")
	w.Shows("1-154 of 300")

	for _, step := range []struct {
		keys     string
		position int
	}{{"\t\t", 1}, {down, 2}, {right, 24}, {pageDown, 178}, {left, 156}, {pageDown, 300}, {up, 299}, {pageUp, 145}, {pageUp + up + shiftTab, 300}} {
		w.Send(step.keys)
		w.Shows(fmt.Sprintf("> get /big/node-%03d\n", step.position))
		w.Shows(fmt.Sprintf(" %d of 300", step.position))
	}

	w.Send("x")
	w.Shows("> get /big/node-300x\n")
	w.Hides("of 300")
}

func TestCompletionMenuStaysVisibleWhenLongEntryIsSelected(t *testing.T) {
	t.Parallel()
	servers, long := clustertest.Start(t, 1), strings.Repeat("-x", 50)
	cmdtest.Create(t, testzk.Dial(t, servers), "/p/a"+long+long, "/p/b"+long+"-east"+long, "/p/b"+long+"-west"+long)
	w := shellOn(t, servers)

	w.Send("get /p/")
	w.Shows("1-3 of 3")

	w.Send(down)
	for _, text := range []string{" 1 of 3", " a-x-x", "east", "west"} {
		w.Shows(text)
	}
}

func TestCompletionMenuListsCommandsAndFlags(t *testing.T) {
	t.Parallel()
	w := shellOn(t, clustertest.Start(t, 1))
	w.Send("\t")
	w.Shows("1-22 of ")

	w.Send("lock run --")
	for _, text := range []string{"1-12 of ", " --try ", " --wait "} {
		w.Shows(text)
	}

	w.Send("\x1b[Z") // Shift-Tab selects the last entry
	w.Shows("> lock run --help\n")
}
