//go:build linux || darwin

package repl_test

import (
	"regexp"
	"strings"
	"testing"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/ops"
)

// TestWatchBehind has a watch in the background of a shell tell what another client does
// while a line is typed: above the line, which then runs as it was typed.
func TestWatchBehind(t *testing.T) {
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
	conn, err := ops.Dial(t.Context(), ops.Config{Servers: strings.Split(servers, ",")})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = conn.Close() }()
	w.Expect("demo /> ")
	w.Send("watch /app --initial --values &\r")
	w.Expect("[1] watch /app --initial --values\r\n")
	w.Expect("demo /> ")
	w.Send("create /x typ")
	w.Expect("typ")
	if _, err := conn.Create(t.Context(), "/app", []byte("told"), ops.CreateOptions{}); err != nil {
		t.Fatal(err)
	}
	w.Expect("\ttold\r\n")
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
