//go:build linux || darwin

package znode_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/internal/ops/journal"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/ptytest"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
	"github.com/zooctl/zooctl/localcluster/clustertest"
)

func TestUndoRevertsInteractiveUpdateAndDeletion(t *testing.T) {
	t.Parallel()
	w := ptytest.Start(t, cmdtest.ScriptInContext(t, "{servers: ["+clustertest.Start(t, 1)+"]}",
		`"$0" create /typed old; "$0" set /typed new; "$0" rm /typed; "$0" undo; "$0" undo; echo "it is $("$0" get /typed)"; "$0" rm /typed`))

	w.Expect("undone: rm /typed (context prod, ")
	w.Expect(" ago); created 1, changed 0, deleted 0")
	w.Expect("undone: set /typed (context prod, ")
	w.Expect(" ago); created 0, changed 1, deleted 0")
	w.Expect("it is old")
	w.Ends()
}

func TestPromptWarnsIfRemovalIsTooLargeToUndo(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	servers := clustertest.Start(t, 1)
	c := testzk.Dial(t, servers)
	txn := []wire.MultiOp{}
	for i := range journal.MaxZnodes + 1 {
		path := "/many"
		if i > 0 {
			path += fmt.Sprintf("/%d", i)
		}
		txn = append(txn, wire.MultiOp{Op: wire.OpCreate, Create: wire.CreateRequest{Path: path, ACL: wire.WorldACL()}})
		if len(txn) == 1000 || i == journal.MaxZnodes {
			must.Get(c.Multi(t.Context(), txn))(t)
			txn = nil
		}
	}

	// At zooctl's own prompt, every such command asks, even in a pipeline. A small one does not.
	prompt := ptytest.Start(t, cmdtest.ScriptInContext(t, "{servers: ["+servers+"]}", `TERM=dumb exec "$0" shell`))
	for _, line := range []string{"rm -r /many | echo reader $((1+1))", "rm -r /many > /dev/null", "ls -d /many | xargs zooctl rm -r", "acl set -R /many world:anyone:rwda"} {
		prompt.Expect("/> ")
		prompt.Send(line + "\r")
		prompt.Until("the question", func() bool { return strings.Contains(prompt.Seen(), "[y/N] ") })
		assert.NotContains(t, prompt.Seen(), "reader 2", "a pager must not start before the question")
		prompt.Send("n\r")
	}

	prompt.Expect("/> ")
	prompt.Send("mkdir -p /few/a; rm -r /few | cat; undo; exit\r")
	prompt.Expect("undone: rm /few")
	prompt.Ends()

	w := ptytest.Start(t, cmdtest.ScriptInContext(t, "{servers: ["+servers+"]}", `"$0" rm -r /many; test -z "$("$0" undo ls)" && echo "nothing to undo"`))
	w.Expect("(10001 znodes)")
	w.Expect("This cannot be undone: the change exceeds the undo limit of 10000 znodes or 64 MiB. Go on? [y/N] ")
	w.Send("y\r")
	w.Expect("nothing to undo")
	w.Ends()
}

func TestLargeChangeAtThePromptRunsIfNobodyCanBeAsked(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	var export strings.Builder
	export.WriteString(`{"format":"zooctl-export/1","root":"/many"}` + "\n" + `{"path":"/many"}` + "\n")
	for i := range journal.MaxZnodes {
		fmt.Fprintf(&export, `{"path":"/many/%d"}`+"\n", i)
	}
	fmt.Fprintf(&export, `{"end":%d,"stable":true}`+"\n", journal.MaxZnodes+1)

	for _, c := range []struct{ name, line, linuxTool string }{
		{"background job", "rm -r /many -o json &", ""},
		{"redirected stderr", "!zooctl rm -r /many -o json 2>&1 | cat", ""},
		{"background process group", "ls -d /many | timeout 600 xargs zooctl rm -r -o json", "timeout"},
		{"no controlling terminal", "!setsid -w zooctl rm -r /many -o json </dev/null", "setsid"},
	} {
		t.Run(c.name, func(t *testing.T) {
			if c.linuxTool != "" {
				testkind.Linux(t, c.linuxTool)
			}
			t.Parallel()

			settings := "{servers: [" + clustertest.Start(t, 1) + "]}"
			seed := cmdtest.ScriptInContext(t, settings, `"$0" import -`)
			seed.Stdin = strings.NewReader(export.String())
			must.Get(seed.Output())(t)

			prompt := ptytest.Start(t, cmdtest.ScriptInContext(t, settings, `TERM=dumb exec "$0" shell`))
			prompt.Expect("/> ")
			prompt.Send(c.line + "\r")
			prompt.Expect(`"removed"`) // skips the progress line, which can show the same number
			prompt.Expect("10001")
		})
	}
}

func TestUndoRevertsWriteMadeByShellPipeline(t *testing.T) {
	t.Parallel()
	w := cmdtest.Bash(t, clustertest.Start(t, 1))
	w.Send("$zooctl create /piped old; TERM=xterm $zooctl shell\r")
	w.Expect("/> ")
	w.Send("get /piped | tr a-z A-Z | set /piped - && undo\r")
	w.Expect("undone: set /piped (")
	w.Expect(" ago); created 0, changed 1, deleted 0")
}

func TestSingleWriteIsSavedIfAnyStreamIsATerminal(t *testing.T) {
	t.Parallel()
	w := ptytest.Start(t, cmdtest.ScriptInContext(t, "{servers: ["+clustertest.Start(t, 1)+"]}", `"$0" create /a old
		"$0" set /a new >/dev/null 2>&1
		"$0" update /a -- echo newer </dev/null 2>/dev/null
		echo /a | xargs "$0" rm >/dev/null
		"$0" undo; "$0" undo; "$0" undo; echo "it is $("$0" get /a)"
		echo "without a journal: [$(XDG_STATE_HOME=/dev/null "$0" set /a new 2>&1)] $("$0" get /a)"`))
	w.Expect("it is old")
	w.Expect("without a journal: [] new")
	w.Ends()
}

func TestSetWithoutATerminalSendsOneRequest(t *testing.T) {
	t.Parallel()
	server := testzk.First(clustertest.Start(t, 1))
	cmdtest.Create(t, testzk.Dial(t, server), "/a")
	proxy := wiretest.NewProxy(t, server)
	for _, script := range []string{`"$0" set /a new`, `echo new | "$0" set /a -`} {
		must.Get(cmdtest.ScriptInContext(t, "{servers: ["+proxy.Addr+"]}", script).CombinedOutput())(t)
		counts := proxy.Counts()
		delete(counts, wire.OpCloseSession)
		assert.Equal(t, wiretest.Counts{wire.OpSetData: 1}, counts, "requests of %s", script)
	}
}
