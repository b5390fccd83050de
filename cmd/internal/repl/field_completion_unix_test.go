//go:build linux || darwin

package repl_test

import (
	"os"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

func TestTypingCanContinueAfterTabHasCompletedAField(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 1)
	value := []byte(`{"config":{"retention.ms":1},"log.dirs":{"first.one":"ssd"}}`)
	must.Get(testzk.Dial(t, servers).Create(t.Context(), "/t", value, ops.CreateOptions{}))(t)
	w := shellOn(t, servers)

	const get = "\rget /t --field '.config.\"retention.ms\"'"
	for _, c := range []struct{ keys, want string }{
		{"update /t --field .config.\t1001" + get, "1001"},
		{"update /t --field=.config.ret\t1002" + get, "1002"},
		{"update /t --field '.c\t.ret\t1003'" + get, "1003"},
		{"get /t --field .config.ret\t", "1003"},
		{"get /t --field .log\t.f\t", "ssd"},
		{"get /t --field '[\"log.dirs\"].\t", "ssd"},
	} {
		w.Send(c.keys + "\r")
		w.Shows("\n" + c.want + "\n")
		w.Send("clear\r")
		w.Hides("\n" + c.want + "\n")
	}
}

func TestTabCompletesAKeyAfterItsOwnDot(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 1)
	value := []byte(`{"config":{"retention.ms":1,"retention.bytes":2},"a":{"real":2001},"a.rival":2002,"a.b.c":2003}`)
	must.Get(testzk.Dial(t, servers).Create(t.Context(), "/t", value, ops.CreateOptions{}))(t)
	w := shellOn(t, servers)

	const get = "\rget /t --field '.config.\"retention.ms\"'"
	for _, c := range []struct{ keys, want string }{
		{"update /t --field .config.retention.m\t1001" + get, "1001"},
		{"get /t --field .a.b.\t", "2003"},

		// The first Tab inserts the common prefix.
		{"update /t --field .config.retention.\tm\t1002" + get, "1002"},
		{"update /t --field=.config.ret\tm\t1003" + get, "1003"},
		{"update /t --field '.config.ret\tm\t1004'" + get, "1004"},

		// A nested field wins for as long as it matches.
		{"get /t --field .a.r\t", "2001"},
		{"get /t --field .a.ri\t", "2002"},
	} {
		w.Send(c.keys + "\r")
		w.Shows("\n" + c.want + "\n")
		w.Send("clear\r")
		w.Hides("\n" + c.want + "\n")
	}
}

func TestManualShowsACompletedFieldThatCanBeTyped(t *testing.T) {
	t.Parallel()
	page := must.Get(os.ReadFile("../../../docs/guides/shell.md"))(t)
	example := regexp.MustCompile("`(\\.config\\S+)`\\s+becomes\\s+`(\\S+)`").FindStringSubmatch(string(page))
	require.NotNil(t, example, "the manual's example of a completed field")
	typed, completed := example[1], example[2]

	servers := clustertest.Start(t, 1)
	value := []byte(`{"config":{"retention.ms":1001}}`)
	must.Get(testzk.Dial(t, servers).Create(t.Context(), "/t", value, ops.CreateOptions{}))(t)
	w := shellOn(t, servers)

	for _, keys := range []string{typed + "\t", completed} {
		w.Send("get /t --field " + keys + "\r")
		w.Shows("\n1001\n")
		w.Shows("--field " + completed)
		w.Send("clear\r")
		w.Hides("\n1001\n")
	}
}

func TestTabTakesFieldsOnlyFromBelowTheCurrentZnode(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 1)
	conn := testzk.Dial(t, servers)
	must.Get(conn.Create(t.Context(), "/[a]/config", []byte(`{"own":1001}`), ops.CreateOptions{Parents: true}))(t)
	must.Get(conn.Create(t.Context(), "/a/config", []byte(`{"other":2}`), ops.CreateOptions{Parents: true}))(t)
	w := shellOn(t, servers)

	for _, path := range []string{"config", "c*"} {
		w.Send("cd /[a]\rget " + path + " --field .o\t | sed 's/.*1001$/(found)/' | tr a-z A-Z\r")
		w.Shows("(FOUND)")
		w.Send("clear\r")
		w.Hides("(FOUND)")
	}
}
