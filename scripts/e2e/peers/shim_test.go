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

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster"
)

// oneShots are command lines of zkCli.sh. They leave nothing behind.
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

// sessionEvent is printed once there is a session. A command that needs none may end before.
var sessionEvent = regexp.MustCompile(`\nWATCHER::\n\nWatchedEvent state:\w+ type:None .*\n`)

// TestZkCliShim: the zkCli.sh that zooctl writes prints the same on stdout as Apache's own, and ends
// with the same status.
func TestZkCliShim(t *testing.T) {
	testkind.Tools(t)
	apache := start(t, localcluster.Spec{Size: 1, Engine: "apache"})
	embedded := start(t, localcluster.Spec{Size: 1})
	embedded.java = apache.java
	script := shimScript(t)
	var commands strings.Builder
	for _, file := range []string{"zkcli/commands.txt", "zkcli/more.txt"} {
		b, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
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
			t.Fatalf("%s: %v; it had said\n%s", cmd, err, out)
		}
		return normal(out)
	}
	shots := func(e ensemble, program func(context.Context, ensemble, ...string) *exec.Cmd) string {
		var all strings.Builder
		for _, args := range oneShots {
			out, err := program(ctx, e, args...).Output()
			exit, failed := errors.AsType[*exec.ExitError](err)
			if err != nil && !failed {
				t.Fatal(err)
			}
			status := 0
			if failed {
				status = exit.ExitCode()
			}
			answer := sessionEvent.ReplaceAllString(strings.ReplaceAll(string(out), e.servers, "$SERVERS"), "")
			fmt.Fprintf(&all, "> %q\n%sstatus %d\n", args, answer, status)
		}
		return normal(all.String())
	}
	wantLines, wantShots := lines(apache, apaches(ctx, apache)), shots(apache, apaches)
	if n := strings.Count(wantLines, "\n"); n < 300 || !strings.Contains(wantShots, "status 127") {
		t.Fatalf("zkCli said only\n%s\n%s", wantLines, wantShots)
	}
	for _, e := range []ensemble{apache, embedded} {
		if d := diff.Diff("zkCli on apache", []byte(wantLines), "shim on "+e.engine, []byte(lines(e, ours(ctx, e)))); d != nil {
			t.Errorf("%s", d)
		}
		if d := diff.Diff("zkCli on apache", []byte(wantShots), "shim on "+e.engine, []byte(shots(e, ours))); d != nil {
			t.Errorf("%s", d)
		}
	}
}

// shimScript builds zooctl and has it write its folder of scripts beside it. It returns the path of zkCli.sh there.
func shimScript(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	program := filepath.Join(dir, "zooctl")
	if err := os.Link(buildZooctl(t), program); err != nil {
		t.Fatal(err)
	}
	if err := localcluster.WriteShim(filepath.Join(dir, "shim"), program); err != nil {
		t.Fatal(err)
	}
	return filepath.Join(dir, "shim", "bin", "zkCli.sh")
}
