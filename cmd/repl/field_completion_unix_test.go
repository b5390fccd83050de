//go:build linux || darwin

package repl_test

import (
	"testing"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

func TestTypingCanContinueAfterTabHasCompletedAField(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 1)
	value := []byte(`{"config":{"retention.ms":1},"log.dirs":{"first.one":"ssd"}}`)
	must.Get(clustertest.Dial(t, servers).Create(t.Context(), "/t", value, ops.CreateOptions{}))(t)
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

func TestTabTakesFieldsOnlyFromBelowTheCurrentZnode(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 1)
	conn := clustertest.Dial(t, servers)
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
