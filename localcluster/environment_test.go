package localcluster_test

import (
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testproc"
	"github.com/zooctl/zooctl/localcluster"
)

// TestServersDoNotKeepTheCallersSecrets: a cluster outlives the command that starts it, and
// what that had in its environment must not stay in that of the servers.
func TestServersDoNotKeepTheCallersSecrets(t *testing.T) {
	testkind.Unix(t, "the environments of other processes")
	ctx := fresh(t)
	const secret = "of-bob-31415926"
	t.Setenv("BOBS_PASSWORD", secret)
	_, st := up(t, ctx, localcluster.Spec{Name: "plain", Size: 1})
	if len(testproc.WithEnvironment(os.Getenv("XDG_STATE_HOME"))) != 2 {
		t.Fatalf("no environment is seen of a supervisor and a server: %v", st)
	}
	if all := testproc.WithEnvironment(secret); len(all) > 0 {
		t.Errorf("%s is in the environment of %v", secret, all)
	}
}

// TestStartWithoutTheProgramsFile deletes the program that has started a cluster, as an
// upgrade or the end of 'go run' does: its servers can be started again all the same.
func TestStartWithoutTheProgramsFile(t *testing.T) {
	testkind.Linux(t, "only there can a program start whose file is deleted")
	ctx := fresh(t)
	program := filepath.Join(t.TempDir(), "zooctl")
	copyFile(t, os.Args[0], program)
	cmd := exec.CommandContext(ctx, program)
	cmd.Env = append(os.Environ(), "ZOOCTL_TEST_OWNER=up")
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	if err := os.Remove(program); err != nil {
		t.Fatal(err)
	}
	c, err := localcluster.Open("left")
	if err != nil {
		t.Fatal(err)
	}
	if _, err := c.Kill(ctx, []string{"2"}); err != nil {
		t.Fatal(err)
	}
	st, err := c.Start(ctx, []string{"2"})
	if err != nil || st.Nodes[1].PID == 0 {
		t.Errorf("%v, %+v", err, st)
	}
}

func copyFile(t *testing.T, from, to string) {
	t.Helper()
	in, err := os.Open(from)
	if err != nil {
		t.Fatal(err)
	}
	defer in.Close()
	out, err := os.OpenFile(to, os.O_WRONLY|os.O_CREATE, 0o700)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := io.Copy(out, in); err != nil {
		t.Fatal(err)
	}
	if err := out.Close(); err != nil {
		t.Fatal(err)
	}
}
