package clustertest_test

import (
	"bufio"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster/clustertest"
)

func TestMain(m *testing.M) { os.Exit(clustertest.Main(m)) }

// starts is the variable that makes TestStarts a program of its own.
const starts = "ZOOCTL_TEST_STARTS"

// TestStarts starts a server and waits to be killed, for the next test.
func TestStarts(t *testing.T) {
	if os.Getenv(starts) == "" {
		t.Skip("the next test runs it")
	}
	clustertest.Start(t, 1)
	fmt.Println("\nstarted")
	select {}
}

// TestStartRemovesWhatAKilledTestLeft kills a test program, which has no time to remove its
// servers' files. The next start does, and leaves alone what is in use.
func TestStartRemovesWhatAKilledTestLeft(t *testing.T) {
	testkind.Embedded(t, "servers of another engine are no part of the test's process")
	t.Setenv("TMPDIR", t.TempDir())
	t.Setenv("TMP", os.Getenv("TMPDIR")) // its name on Windows
	folders := func() []string {
		found, _ := filepath.Glob(os.TempDir() + "/*") // fails for a bad pattern only
		return found
	}
	cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^TestStarts$")
	cmd.Env = append(os.Environ(), starts+"=yes")
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	for sc := bufio.NewScanner(out); sc.Scan() && sc.Text() != "started"; {
		t.Log(sc.Text())
	}
	left := folders()
	clustertest.Start(t, 1)
	if all := folders(); len(left) != 1 || len(all) != 2 {
		t.Errorf("%q while a server runs there, then %q", left, all)
	}
	if err := cmd.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	_ = cmd.Wait() // it was killed
	clustertest.Start(t, 1)
	if all := folders(); len(all) != 2 || all[0] == left[0] || all[1] == left[0] {
		t.Errorf("%q, where %q is nobody's", all, left)
	}
}
