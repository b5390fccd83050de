package peers_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/diff"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster"
)

// oneShots holds argument lists for non-interactive runs of zkCli.sh. The order matters, because the commands create,
// use and finally delete the znode /one.
var oneShots = [][]string{
	{"create", "/one", "two words"},
	{"create", "/one", "x"},
	{"get", "/one"},
	{"get", "-s", "/none"},
	{"ls", "/"},
	{"ls", "one"},
	{"ls"},
	{"nonsense"},
	{"set", "-v", "7", "/one", "x"},
	{"stat", "/none"},
	{"delete", "/one"},
	{"deleteall", "/one"},
}

// sessionEvent matches the message that zkCli prints when it connects. Comparisons ignore the message, because zkCli
// may exit before printing it. Another thread prints its heading and its event line in two writes, so zkCli can also
// exit or print a result between them.
var sessionEvent = regexp.MustCompile(`\nWATCHER::\n|\nWatchedEvent state:\w+ type:None .*\n`)

func TestZkCliShimHasTheSameOutputAndExitCodesAsApacheZkCli(t *testing.T) {
	testkind.Tools(t)
	apache := start(t, localcluster.Spec{Size: 1, Engine: "apache"})
	embedded := start(t, localcluster.Spec{Size: 1})
	embedded.java = apache.java
	script := shimScript(t)

	var commands strings.Builder
	for _, file := range []string{"zkcli/commands.txt", "zkcli/more.txt"} {
		b, err := os.ReadFile(file)
		require.NoError(t, err)
		commands.Write(b)
	}

	apaches := func(ctx context.Context, e ensemble, args ...string) *exec.Cmd {
		return exec.CommandContext(ctx, e.java[0], append(e.zkCliArgs(), args...)...)
	}
	ours := func(ctx context.Context, e ensemble, args ...string) *exec.Cmd {
		return exec.CommandContext(ctx, script, append([]string{"-server", e.servers}, args...)...)
	}

	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	lines := func(e ensemble, cmd *exec.Cmd) string {
		out, err := e.feedZkCli(ctx, cmd, commands.String(), false)
		if err != nil {
			t.Fatalf("%s: %v; output:\n%s", cmd, err, out)
		}
		return normalize(out)
	}

	shots := func(e ensemble, program func(context.Context, ensemble, ...string) *exec.Cmd) string {
		var all strings.Builder
		for _, args := range oneShots {
			out, err := program(ctx, e, args...).Output()
			exit, failed := errors.AsType[*exec.ExitError](err)
			if !failed {
				require.NoError(t, err)
			}
			status := 0
			if failed {
				status = exit.ExitCode()
			}

			answer := sessionEvent.ReplaceAllString(strings.ReplaceAll(string(out), e.servers, "$SERVERS"), "")
			fmt.Fprintf(&all, "> %q\n%sstatus %d\n", args, answer, status)
		}
		return normalize(all.String())
	}

	wantLines, wantShots := lines(apache, apaches(ctx, apache)), shots(apache, apaches)
	require.GreaterOrEqual(t, strings.Count(wantLines, "\n"), 300, "lines printed by Apache's zkCli:\n%s", wantLines)
	require.Contains(t, wantShots, "status 127", "results of Apache's zkCli")

	for _, e := range []ensemble{apache, embedded} {
		if d := diff.Diff("zkCli on apache", []byte(wantLines), "shim on "+e.engine, []byte(lines(e, ours(ctx, e)))); d != nil {
			t.Errorf("the output of interactive commands differs:\n%s", d)
		}
		if d := diff.Diff("zkCli on apache", []byte(wantShots), "shim on "+e.engine, []byte(shots(e, ours))); d != nil {
			t.Errorf("the results of single commands differ:\n%s", d)
		}
	}
}

// shimScript installs zooctl and its replacements for Apache's scripts in a temporary directory. It returns the path
// of zkCli.sh.
func shimScript(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	program := filepath.Join(dir, "zooctl")
	require.NoError(t, os.Link(buildZooctl(t), program))
	require.NoError(t, localcluster.WriteShim(filepath.Join(dir, "shim"), program))
	return filepath.Join(dir, "shim", "bin", "zkCli.sh")
}
