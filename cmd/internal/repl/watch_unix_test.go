//go:build linux || darwin

package repl_test

import (
	"regexp"
	"testing"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/ops"
)

// TestBackgroundWatchPreservesTheTypedLine checks that a half-typed command still runs correctly after an event is
// printed above it.
func TestBackgroundWatchPreservesTheTypedLine(t *testing.T) {
	t.Parallel()
	w := cmdtest.StartOnTerminal(t, "demo")
	var servers string
	w.Until("the addresses", func() bool {
		m := regexp.MustCompile(`ready after \S+ at\s+(\S+)\r\n`).FindStringSubmatch(w.Seen())
		if m != nil {
			servers = m[1]
		}
		return m != nil
	})
	conn := testzk.Dial(t, servers)
	w.Expect("demo /> ")

	w.Send("watch /app --initial --values &\r")
	w.Expect("[1] watch /app --initial --values\r\n")
	w.Expect("demo /> ")

	w.Send("create /x typ")
	w.Expect("typ")
	must.Get(conn.Create(t.Context(), "/app", []byte("told"), ops.CreateOptions{}))(t)
	w.Expect("    told\r\n")
	w.Expect("create /x typ")

	w.Send("ed\r")
	w.Expect("/x\r\n")
	w.Expect("demo /> ")
	w.Send("get /x\r")
	w.Expect("typed\r\n")
	w.Expect("demo /> ")

	w.Send("jobs\r")
	w.Expect("watch /app")
	w.Expect("demo /> ")
	w.Send("kill %1\r")
	w.Expect("ended with 143")
	w.Expect("demo /> ")

	w.Send("exit\r")
	w.ExpectCleanExit(0)
}
