//go:build unix

package subprocess

import (
	"os"
	"path/filepath"
	"testing"
)

func TestFolderWithZooctlHoldsNothingThatOthersCanPlant(t *testing.T) {
	for name, c := range map[string]struct {
		program string
		mode    os.FileMode
		linked  bool
	}{
		"built":         {"zooctl", 0o755, false},
		"renamed":       {"zooctl-linux-amd64", 0o755, true},
		"public folder": {"zooctl", 0o777, true},
	} {
		own, state := t.TempDir(), t.TempDir()
		program := filepath.Join(own, c.program)
		if os.WriteFile(program, []byte(name), 0o700) != nil || os.Chmod(own, c.mode) != nil {
			t.Fatal("set-up failed")
		}
		for range 2 { // the second time the link exists
			folder := dirWithZooctl(program, state)
			if found, _ := os.ReadFile(filepath.Join(folder, "zooctl")); string(found) != name || (folder != own) != c.linked {
				t.Errorf("%s: %q has %q", name, folder, found)
			}
		}
	}
}
