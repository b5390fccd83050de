//go:build linux || darwin

package main

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/zooctl/zooctl/cmd"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster"
)

func TestMain(m *testing.M) {
	if code, ok := localcluster.Child(); ok {
		os.Exit(code)
	}
	if filepath.Base(os.Args[0]) == "zooctl" {
		os.Exit(cmd.Main(os.Args[1:]))
	}
	os.Exit(m.Run())
}

var (
	textElement = regexp.MustCompile(`<text x="[^"]*" (y=.*) xml:space="preserve" textLength="[^"]*">(.*)</text>`)
	age         = regexp.MustCompile(`\(\d+[sm]\)`)
)

// content lists each text of a picture with its row and colour, but without ages.
func content(svg []byte) string {
	var b strings.Builder
	for _, m := range textElement.FindAllStringSubmatch(string(svg), -1) {
		b.WriteString(m[1] + " " + age.ReplaceAllString(strings.TrimSpace(m[2]), "(age)") + "\n")
	}
	return b.String()
}

func TestPictureShowsWhatTheDemoDoes(t *testing.T) {
	testkind.SkipIfShort(t)
	stored, err := os.ReadFile("../../testdata/demo.svg")
	if err != nil {
		t.Fatal(err)
	}
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	home, err := os.MkdirTemp("", "picture-") // t.TempDir is too long for the supervisor's socket
	if err != nil {
		t.Fatal(err)
	}
	defer os.RemoveAll(home)
	exe := filepath.Join(home, "zooctl")
	if err := os.Symlink(self, exe); err != nil {
		t.Fatal(err)
	}
	recorded, err := takeScreenshot(exe, home)
	if err != nil {
		t.Fatal(err)
	}
	if got, want := content(recorded), content(stored); got != want || got == "" {
		t.Errorf("the picture is stale: run 'make picture'. It has\n%s\nbut the screen has\n%s", want, got)
	}
}
