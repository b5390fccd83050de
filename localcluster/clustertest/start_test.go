package clustertest_test

import (
	"bufio"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster/clustertest"
)

func TestMain(m *testing.M) { os.Exit(clustertest.Main(m)) }

// helperEnvVar is set when the test binary runs TestServerHelperProcess as a subprocess.
const helperEnvVar = "ZOOCTL_TEST_STARTS"

// TestServerHelperProcess is not a real test. It starts a server in a subprocess and waits to be killed.
func TestServerHelperProcess(t *testing.T) {
	if os.Getenv(helperEnvVar) == "" {
		t.Skip("runs only as a subprocess")
	}
	clustertest.Start(t, 1)
	fmt.Println("\nstarted")
	select {}
}

// A test process that is killed cannot remove its servers' files. The next call to Start must remove them, but
// must keep the files of servers that are still running.
func TestStartRemovesFilesOfKilledTestProcess(t *testing.T) {
	testkind.Embedded(t, "Apache servers do not run inside the test process")
	t.Setenv("TMPDIR", t.TempDir())
	t.Setenv("TMP", os.Getenv("TMPDIR")) // Windows uses TMP instead of TMPDIR
	directories := func() []string {
		found, _ := filepath.Glob(os.TempDir() + "/*") // Glob fails only if the pattern is malformed
		return found
	}

	cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^TestServerHelperProcess$")
	cmd.Env = append(os.Environ(), helperEnvVar+"=yes")
	out, err := cmd.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, cmd.Start())
	for sc := bufio.NewScanner(out); sc.Scan() && sc.Text() != "started"; {
		t.Log(sc.Text())
	}

	left := directories()
	clustertest.Start(t, 1)
	require.Len(t, left, 1, "directories of the subprocess")
	assert.Len(t, directories(), 2, "directories while the subprocess is running")

	require.NoError(t, cmd.Process.Kill())
	_ = cmd.Wait() // the error only reports the SIGKILL
	clustertest.Start(t, 1)
	assert.Len(t, directories(), 2, "directories after the subprocess was killed")
	assert.NotContains(t, directories(), left[0], "directories after the subprocess was killed")
}
