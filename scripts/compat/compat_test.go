package compat

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/zooctl/zooctl/internal/testkind"
	"github.com/zooctl/zooctl/scripts/scripttest"
)

func TestMain(m *testing.M) { scripttest.Main(m) }

// release is the folder with the record of a release.
type release string

func (r release) file(name string) string { return filepath.Join(string(r), name) }

// releases returns all recorded releases. It skips the test unless 'make compat' runs it.
func releases(t *testing.T) []release {
	t.Helper()
	testkind.Target(t, "compat")
	folders, err := filepath.Glob("../../testdata/released/*")
	if err != nil || len(folders) == 0 {
		t.Fatal("no release is recorded", err)
	}
	var all []release
	for _, folder := range folders {
		all = append(all, release(folder))
	}
	return all
}

func eachRelease(t *testing.T, test func(*testing.T, release)) {
	t.Helper()
	for _, r := range releases(t) {
		t.Run(filepath.Base(string(r)), func(t *testing.T) { test(t, r) })
	}
}

func readFile(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}
