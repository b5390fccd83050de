//go:build linux || darwin

package main

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"charm.land/cvt"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/cmd"
	"github.com/zooctl/zooctl/internal/testutil/must"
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
	clock       = regexp.MustCompile(`\d\d:\d\d:\d\d\.\d+`)
	measurement = regexp.MustCompile(`0x[0-9a-f]+|[-0-9.▁-█ ]*\dms|[-0-9.▁-█ ]+`)
)

// stableContent returns the text elements of an SVG screenshot with their rows and colours. It omits values that differ
// between runs, such as ages and measurements.
func stableContent(file string, svg []byte) string {
	volatile, mask := measurement, ""
	switch file {
	case "demo.svg":
		volatile, mask = age, "(age)"
	case "watch.svg":
		volatile, mask = clock, "(time)"
	}

	var b strings.Builder
	previous := ""
	for _, m := range textElement.FindAllStringSubmatch(string(svg), -1) {
		rowAndStyle, text := m[1], volatile.ReplaceAllString(strings.TrimSpace(m[2]), mask)
		if text == "" {
			continue
		}

		// A full-screen program either prints a styled space or erases the cell, depending on its previous frame.
		// Both look the same, but the erased cell splits an element in two.
		if rowAndStyle != previous {
			b.WriteString("\n" + rowAndStyle + " ")
		}
		b.WriteString(text)
		previous = rowAndStyle
	}
	return b.String()
}

func TestStableContentComparesOnlyVisibleStyles(t *testing.T) {
	const faint, plain = "\x1b[2m", "\x1b[m"
	content := func(output string) string {
		screen := cvt.NewSafeEmulator(columns, rows)
		defer func() { assert.NoError(t, screen.Close()) }()

		must.Get(screen.WriteString(output))(t)
		return stableContent("browse.svg", draw(screen))
	}

	stored := content(faint + "│ size")
	assert.Equal(t, stored, content(faint+"│"+plain+" "+faint+"size"), "content with another style of the space")
	assert.NotEqual(t, stored, content(faint+"│ "+plain+"size"), "content with another style of the word")
	assert.NotEqual(t, stored, content(faint+"│\r\nsize"), "content with the word in another row")
}

func TestZoneAtNoon(t *testing.T) {
	for hour := range 24 {
		now := time.Date(2030, 1, 2, hour, 59, 0, 0, time.UTC)
		zone := must.Get(time.LoadLocation(zoneAtNoon(now)))(t)
		assert.Equal(t, 12, now.In(zone).Hour(), "hour of %v in %v", now, zone)
	}
}

func TestStoredScreenshotsMatchCurrentTerminalOutput(t *testing.T) {
	testkind.SkipIfShort(t)
	home := must.Get(os.MkdirTemp("", "picture-"))(t) // t.TempDir is too long for the supervisor's socket
	defer os.RemoveAll(home)
	exe := filepath.Join(home, "zooctl")
	require.NoError(t, os.Symlink(must.Get(os.Executable())(t), exe))

	var got, want string
	_, err := takeScreenshots(exe, home, func(file string, svg []byte, _ time.Duration) bool {
		stored, err := os.ReadFile(filepath.Join("../../testdata", file))
		got, want = stableContent(file, svg), stableContent(file, stored)
		return !assert.NoError(t, err) || (got == want && got != "")
	})
	assert.Equal(t, want, got, "a picture is out of date: run 'make picture'")
	assert.NoError(t, err)
}
