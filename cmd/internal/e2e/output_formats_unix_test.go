//go:build linux || darwin

package e2e_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/cmd"
	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

// newChroot returns an environment that selects an empty chroot, and a connection to the same chroot.
func newChroot(t *testing.T) (map[string]string, *ops.Conn) {
	t.Helper()
	servers := clustertest.Start(t, 1)
	root := must.Get(testzk.Dial(t, servers).Create(t.Context(), "/formats-", nil, ops.CreateOptions{Sequential: true}))(t)

	conn := must.Get(ops.Dial(t.Context(), ops.Config{Servers: strings.Split(servers, ","), ConnectTimeout: testwait.Timeout, Chroot: root}))(t)
	t.Cleanup(func() { _ = conn.Close() })

	env := cmdtest.InProcessEnv(t.TempDir())
	env["ZOOCTL_SERVERS"] = servers + root
	return env, conn
}

// resultOf runs a command line that may fail, and returns its output. It checks that stdout has no messages.
func resultOf(t *testing.T, env map[string]string, line string) string {
	t.Helper()
	var stdout, stderr bytes.Buffer
	a := cmdtest.NewApp(env, &stdout, &stderr)
	defer a.Shell.Close()
	a.Run(t.Context(), strings.Fields(line))

	for _, marker := range []string{"zooctl: ", "hint: ", "[y/N]"} {
		assert.NotContains(t, stdout.String(), marker, "stdout of %q should carry only the result", line)
	}
	return stdout.String() + stderr.String()
}

func TestEmptyListsAreNeverPrintedAsJSONNull(t *testing.T) {
	testkind.Slow(t)
	testkind.Embedded(t, "the result does not depend on the server implementation")
	t.Parallel()

	env, conn := newChroot(t)
	rest := map[string]string{"acl set": " world:anyone", "acl add": " world:anyone:r", "acl rm": " ip:10.0.0.1"}
	null, emptyLists := regexp.MustCompile(`(?m)^null$|[a-z]s":null`), 0
	blocking := []string{"bench", "browse", "edit"} // these commands are skipped, because they wait for input or run for a long time
	var skipped []string

	cmdtest.ForEachCommand(cmd.Tree(), func(c *cobra.Command) {
		declared, name := spec.Of(c), cli.CommandName(c)
		least, _ := declared.ArgRange()
		mayWait := c.Flags().Lookup("wait") != nil || strings.Contains(name, "watch")
		if !declared.KindAt(0).IsZnode() || declared.Access < spec.AccessRead || spec.Has(c, spec.Program) || mayWait || (least > 1 && rest[name] == "") {
			return
		}
		if slices.Contains(blocking, name) {
			skipped = append(skipped, name)
			return
		}

		empty := "/" + strings.ReplaceAll(name, " ", "-")
		must.Get(conn.Create(t.Context(), empty, []byte{}, ops.CreateOptions{}))(t)
		for _, path := range []string{empty, empty + "/nothing*"} {
			line := name + " " + path + rest[name] + " -o json --timeout " + testwait.Timeout.String()
			output := resultOf(t, env, line)
			emptyLists += strings.Count(output, "[]")
			assert.NotRegexp(t, null, output, "output of %q", line)
		}
	})

	assert.GreaterOrEqual(t, emptyLists, 10, "number of empty lists printed")
	assert.ElementsMatch(t, blocking, skipped, "every exempt command should need its exemption")
}

// ambiguousYAMLValues returns n strings that a YAML 1.1 parser could mistake for keywords, numbers, times or syntax.
func ambiguousYAMLValues(n int) []string {
	values := strings.Split("=|<<|yes|NO|off|y|~|null|10:20|1:2:3.5|1_000|017|0x_f|0b1|1.|._|1e3|.NaN|2001-01-01|2001-1-1 1:02:03 +1|"+
		"2001-13-45|0xFFFFFFFFFFFFFFFFFFFFFF|\xd3\x11\x45\x14\x51\x45\x14\x51\x45\x14\x51\x45\x14\x51\x45\x14\x51\x45|a\n\tb\n\n|\u0085|\ufeff|😀|- a|? ", "|")
	parts := strings.Split("0|1|9|59|:|_|.|-|+|e|x|b|on|No|=|2026-01-02|T| |10:20:30|Z|\n|\t|#|'|\"|é|,|?", "|")
	random := rand.New(rand.NewPCG(1, 2))

	for len(values) < n {
		var value string
		for range 1 + random.IntN(4) {
			value += parts[random.IntN(len(parts))]
		}
		values = append(values, value)
	}
	return values
}

// yamlToJSON is a Python script that converts the YAML documents on stdin to JSON. It fails if a value is parsed as a
// timestamp, which JSON cannot represent.
const yamlToJSON = `
import json, sys, yaml
for document in yaml.safe_load_all(sys.stdin.buffer):
    print(json.dumps(document))
`

func TestExportedYAMLValuesAreUnchangedWhenParsedByPyYAML(t *testing.T) {
	testkind.Slow(t)
	testkind.SkipIfShort(t)
	t.Parallel()

	python := testkind.PythonWithYAML(t)
	env, conn := newChroot(t)
	txn := []ops.Op{ops.CreateOp("/app", nil, ops.CreateOptions{})}
	for i, value := range ambiguousYAMLValues(2000) {
		txn = append(txn, ops.CreateOp(fmt.Sprint("/app/n", i), []byte(value), ops.CreateOptions{}))
	}
	must.Get(conn.Multi(t.Context(), txn))(t)

	throughPython := func(file string) []byte {
		c := exec.CommandContext(t.Context(), "sh", "-c", `"$0" -c "$1" < "$2"`, python, yamlToJSON, filepath.Join(env["HOME"], file))
		out, err := c.CombinedOutput()
		require.NoError(t, err, "reading %s with PyYAML: %s", file, out[max(len(out)-500, 0):])
		return out
	}

	converted := filepath.Join(env["HOME"], "app.json")
	expectLine(t, env, 0, "export", "/app", filepath.Join(env["HOME"], "app.yaml"))
	require.NoError(t, os.WriteFile(converted, throughPython("app.yaml"), 0o600))
	expectLine(t, env, 0, "diff", "@"+converted, "/app")

	expectLine(t, env, 0, "context", "add", "no", "-z", "10:20")
	var config struct {
		Contexts map[string]struct{ Servers any }
	}
	require.NoError(t, json.Unmarshal(throughPython(".config/zooctl/config.yaml"), &config))
	assert.Contains(t, fmt.Sprint(config.Contexts["no"]), "10:20", "the context named 'no' as read by PyYAML")
}
