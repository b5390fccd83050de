package peers_test

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"
)

// builds caches compiled programs across tests, because each build takes seconds.
var builds struct {
	sync.Mutex

	dir string // the directory of the compiled programs, which TestMain removes
}

// buildOnce returns the path of a build output. It runs the build command only on the first call for each name.
func buildOnce(t *testing.T, name string, build func(output string) *exec.Cmd) string {
	t.Helper()
	builds.Lock()
	defer builds.Unlock()

	var err error
	if builds.dir == "" {
		builds.dir, err = os.MkdirTemp("", "zooctl-peers-")
		require.NoError(t, err)
	}

	path := filepath.Join(builds.dir, name)
	if _, err := os.Stat(path); err == nil {
		return path
	}
	if out, err := build(path).CombinedOutput(); err != nil {
		t.Fatalf("build %s: %v\n%s", name, errors.Join(err, os.RemoveAll(path)), out)
	}
	return path
}

func buildGo(t *testing.T, name, dir string) string {
	t.Helper()
	return buildOnce(t, name, func(output string) *exec.Cmd {
		return exec.CommandContext(t.Context(), "go", "build", "-o", output, dir)
	})
}

func buildZooctl(t *testing.T) string {
	t.Helper()
	return buildGo(t, "zooctl", "../../../cmd/zooctl")
}
