package peers_test

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"
)

// builds has what the tests have compiled: linking zooctl, or starting javac, takes seconds.
var builds struct {
	sync.Mutex

	dir string // TestMain removes it
}

// buildOnce returns the path of a file or folder, which the command of build makes at the first call with this name.
func buildOnce(t *testing.T, name string, build func(output string) *exec.Cmd) string {
	t.Helper()
	builds.Lock()
	defer builds.Unlock()
	var err error
	if builds.dir == "" {
		if builds.dir, err = os.MkdirTemp("", "zooctl-peers-"); err != nil {
			t.Fatal(err)
		}
	}
	path := filepath.Join(builds.dir, name)
	if _, err := os.Stat(path); err == nil {
		return path
	}
	if out, err := build(path).CombinedOutput(); err != nil {
		t.Fatalf("%s: %v\n%s", name, errors.Join(err, os.RemoveAll(path)), out)
	}
	return path
}

func buildGo(t *testing.T, name, folder string) string {
	t.Helper()
	return buildOnce(t, name, func(output string) *exec.Cmd {
		return exec.CommandContext(t.Context(), "go", "build", "-o", output, folder)
	})
}

func buildZooctl(t *testing.T) string {
	t.Helper()
	return buildGo(t, "zooctl", "../../../cmd/zooctl")
}
