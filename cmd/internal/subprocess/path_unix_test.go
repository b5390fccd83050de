//go:build unix

package subprocess

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	_ "github.com/zooctl/zooctl/internal/testutil/testenv"
)

func TestDirAddedToPATHContainsZooctlAndIsNotWorldWritable(t *testing.T) {
	for name, c := range map[string]struct {
		program string
		mode    os.FileMode
		linked  bool
	}{
		"built":                    {"zooctl", 0o755, false},
		"renamed":                  {"zooctl-linux-amd64", 0o755, true},
		"world-writable directory": {"zooctl", 0o777, true},
	} {
		own, state := t.TempDir(), t.TempDir()
		program := filepath.Join(own, c.program)
		require.NoError(t, os.WriteFile(program, []byte(name), 0o700))
		require.NoError(t, os.Chmod(own, c.mode))
		for range 2 { // the second iteration must reuse any link that the first one created
			dir := dirWithZooctl(program, state)
			found, _ := os.ReadFile(filepath.Join(dir, "zooctl"))
			assert.Equal(t, name, string(found), "%s: dirWithZooctl returned %s", name, dir)
			assert.Equal(t, c.linked, dir != own, "%s: dirWithZooctl returned %s", name, dir)
		}
	}
}
