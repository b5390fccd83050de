//go:build linux || darwin

package repl_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/internal/testutil/hinttest"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/ptytest"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

// startWithForeignZnodes starts a server with znodes like those of HBase and Flink.
func startWithForeignZnodes(t *testing.T) string {
	t.Helper()
	servers := clustertest.Start(t, 1)
	conn := testzk.Dial(t, servers)
	cmdtest.Create(t, conn, "/hbase", "/idle/persistent")

	checkpoint := "\xac\xed\x00\x1b" + strings.Repeat("\x00", 268)
	for path, value := range map[string]string{
		"/hbase/master": "PBUF\n\x0c\n\x07master2\x10\x80\x7d", "/old": checkpoint + "file:/chk-18", "/new": checkpoint + "file:/chk-19",
		"/latin1": "caf\xe9\nport=1",
	} {
		must.Get(conn.Create(t.Context(), path, []byte(value), ops.CreateOptions{Ephemeral: path == "/hbase/master"}))(t)
	}
	return servers
}

func TestBinaryValuesAreDecodedOnlyOnATerminal(t *testing.T) {
	t.Parallel()
	w := shellOn(t, testzk.First(startWithForeignZnodes(t)))
	for i, c := range [][2]string{
		{"watch /hbase/master --values --initial --count 1", "master2"},
		{"watch /hbase/master --values --initial --count 1 | cut -f 7", "base64:UEJVRg"},
		{"watch /new --diff --initial --count 1", "+ file:/chk-19"},
		{"group ls -l /hbase", "master2"},
		{"group ls -l /hbase | cat", "UEJVRg"},
		{"group ls -l /hbase -o table | cat", "UEJVRg"},
		{"diff /old /new", "-file:/chk-18"},
		{"diff /old /new -o wide", "+00000110  66 69"},
		{"diff /old /new -o json", "-284 bytes"},
		{"diff /old /new | cat", "-284 bytes"},
		{"grep chk /new", "file:/chk-19 (284 B of binary data)"},
		{"grep -v other /new", "file:/chk-19 (284 B of binary data)"},
		{"grep --only-matching 'chk-[0-9]+' /new", " chk-19\n"},
		{"grep chk /new | cat", "(284 bytes that are no text)"},
		{"grep -v caf /latin1", " 2: port=1"},
		{"grep port /latin1 | cat", "(11 bytes that are no text)"},
		{"tree --values /new", "= file:/chk-19"},
		{"tree --values /new -o wide", `= \xac\xed\x00\x1b`},
		{"tree --values /new | cat", "= (284 B of binary data)"},
		{"get /new -o wide", "|file:/chk-19|"},
	} {
		w.Send(fmt.Sprintf("clear; %s\r", c[0]))
		w.Shows(c[1])
		w.Send(fmt.Sprintf("clear; get /step%d\r", i)) // the next command must not match this one's output
		w.Shows(fmt.Sprintf("/step%d: no such znode", i))
	}
}

func TestUnknownLayoutIsNotReportedAsUnused(t *testing.T) {
	t.Parallel()
	servers := startWithForeignZnodes(t)

	var output string
	for _, c := range []struct {
		command, want string
		code          int
	}{
		{"elect who /idle", "no leader", 1},
		{"lock ls /missing", "no holder", 0},
		{"elect who /hbase/master", "found ephemeral znodes", 1},
		{"lock ls /hbase", "found ephemeral znodes, such as /hbase/master", 0},
	} {
		command := cmdtest.Command(t.TempDir(), append(strings.Fields(c.command), "-z", servers)...)
		command.Env = append(command.Env, "NO_COLOR=1")
		w := ptytest.Start(t, command)
		w.Until(c.want, func() bool { return strings.Contains(w.Seen(), c.want) })
		assert.Equal(t, c.code, w.Ends(), "exit code of %s", c.command)
		output = w.Seen()
		assert.Equal(t, 1, strings.Count(output, "zooctl: "), "number of messages from %s", c.command)
	}

	assert.Contains(t, hinttest.Follow(t, "coord.showUnknownLayout", output), "master2", "output of the suggested command")
}
