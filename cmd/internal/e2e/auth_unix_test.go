//go:build linux || darwin

package e2e_test

import (
	"strings"
	"testing"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/shell/ptytest"
)

// TestInterruptedQuestion: Ctrl-C ends the question for a secret, and the terminal shows again what
// is typed.
func TestInterruptedQuestion(t *testing.T) {
	t.Parallel()
	w := cmdtest.StartOnTerminal(t, "--servers", "127.0.0.1:1", "--auth", "digest", "exists", "/")
	w.Expect("digest secret: ")
	w.Send("\x03")
	w.ExpectCleanExit(130)
}

// TestProtectedContextNeedsYes: off a terminal a protected context is written to with --yes, and not without.
func TestProtectedContextNeedsYes(t *testing.T) {
	t.Parallel()
	cmd := cmdtest.ScriptInContext(t, "{servers: ["+clustertest.Start(t, 3)+"], protected: true}", `"$0" create /x; test $? = 77 && "$0" create /x --yes`)
	if out, err := cmd.CombinedOutput(); err != nil || !strings.HasSuffix(string(out), "\n/x\n") {
		t.Errorf("%v: %s", err, out)
	}
}

// TestProtectedQuestionShowsWhatIsWritten: a write to a protected context is asked for once, with the values
// or the number of znodes.
func TestProtectedQuestionShowsWhatIsWritten(t *testing.T) {
	t.Parallel()
	w := ptytest.Start(t, cmdtest.ScriptInContext(t, "{servers: ["+clustertest.Start(t, 3)+"], protected: true}",
		`"$0" create -p /p/x --yes; "$0" set /p old --yes; "$0" set /p new && "$0" rm -r /p; "$0" exists /p || echo "it is gone"`))
	w.Expect(`set replaces "old" by "new" at /p in the protected context prod. Go on? [y/N] `)
	w.Send("y\r")
	w.Expect("rm deletes /p (2 znodes) from the protected context prod. Go on? [y/N] ")
	w.Send("y\r")
	w.Expect("it is gone\r\n")
}

func TestProtectedContextAllowsSettingAWriteOnlyZnode(t *testing.T) {
	t.Parallel()
	w := ptytest.Start(t, cmdtest.ScriptInContext(t, "{servers: ["+clustertest.Start(t, 1)+"], protected: true}",
		`"$0" create /w old --acl world:anyone:wa --yes; "$0" set /w new; "$0" acl set /w world:anyone --yes; echo "value: $("$0" get /w)"`))
	w.Expect(`set replaces an unreadable value by "new" at /w in the protected context prod. Go on? [y/N] `)
	w.Send("y\r")
	w.Expect("value: new\r\n")
}
