//go:build linux || darwin

package repl_test

import (
	"bufio"
	"io"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/localcluster/clustertest"
)

// A program may feed a pipe one command at a time, and restart the shell after a failure.
func TestFailedScriptLeavesLaterInputInAnOpenPipe(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 1)

	for name, c := range map[string]struct{ script, notice string }{
		"last line":        {script: "get /absent\n"},
		"before a comment": {script: "get /absent\n\n# note\n"},
		"before a command": {
			script: "get /absent\n\npwd\n",
			notice: "zooctl: the script stopped at line 1; the remaining lines did not run\n",
		},
	} {
		t.Run(name, func(t *testing.T) {
			r, w, err := os.Pipe()
			require.NoError(t, err, "create a pipe")
			defer r.Close()
			defer w.Close()
			must.Get(w.WriteString(c.script))(t)

			cmd := cmdtest.Command(t.TempDir(), "-z", servers, "shell")
			cmd.Stdin = r
			stderr := bufio.NewReader(must.Get(cmd.StderrPipe())(t))
			require.NoError(t, cmd.Start(), "start the shell")

			const later = "create /later\n"
			assert.Contains(t, must.Get(stderr.ReadString('\n'))(t), "no such znode", "first message")
			must.Get(w.WriteString(later))(t)

			assert.Equal(t, c.notice, string(must.Get(io.ReadAll(stderr))(t)), "messages after the error")
			assert.EqualError(t, cmd.Wait(), "exit status 66", "result of the shell")

			w.Close()
			assert.Equal(t, later, string(must.Get(io.ReadAll(r))(t)), "input left in the pipe")
		})
	}
}

func TestFailedScriptKeepsAJSONErrorParsable(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 1)

	for _, tc := range []struct {
		args   []string
		script string
	}{
		{[]string{"-o", "json", "shell"}, "get /absent\npwd\n"},
		{[]string{"-o", "json", "shell", "-c", "source /dev/stdin"}, "get /absent\npwd\n"},
		{[]string{"shell"}, "get -o json /absent\npwd\n"},
	} {
		cmd := cmdtest.Command(t.TempDir(), append([]string{"-z", servers}, tc.args...)...)
		cmd.Stdin = strings.NewReader(tc.script)

		output, err := cmd.CombinedOutput()
		assert.EqualError(t, err, "exit status 66", "result of %q", tc.args)
		assert.JSONEq(t, `{"error":"no such znode","op":"get","path":"/absent","code":66}`, string(output), "output of %q", tc.args)
	}
}
