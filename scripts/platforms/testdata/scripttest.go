package scripttest

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// notLinux returns temporary copies of the test scripts with the [linux] and [darwin] conditions swapped.
func notLinux(t *testing.T, files []string) (copies []string) {
	dir, swap := t.TempDir(), strings.NewReplacer("linux] ", "darwin] ", "darwin] ", "linux] ")
	for _, file := range files {
		name := filepath.Join(dir, filepath.Base(file))
		text, err := os.ReadFile(file)
		if err == nil {
			err = os.WriteFile(name, []byte(swap.Replace(string(text))), 0o600)
		}
		if err != nil {
			t.Fatal(err)
		}
		copies = append(copies, name)
	}
	return copies
}
