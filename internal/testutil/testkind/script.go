package testkind

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/zooctl/zooctl/internal/text/lazyregexp"
)

// Markers holds the settings that a test script declares in comment lines.
type Markers struct {
	Tier      string // "fast", unless the script says "# tier: slow" or "# tier: timed"
	Servers   int    // 1, unless the script says "# servers: 3"
	Exclusive bool   // the script says "# ensemble: exclusive"
}

// markerLike matches a comment that is probably meant as a marker: it has the form "word: word", or it begins
// with the name of a marker that is followed by a colon or by a single word.
var markerLike = lazyregexp.New(`(?i)^#\s*([\w-]+\s*[:=]\s*[\w-]+$|(tier|servers|ensemble)(\s*:|\s+\w+$))`)

// ScriptMarkers returns the markers of a .txtar file. A misspelled marker fails the test.
func ScriptMarkers(t testing.TB, file string) Markers {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	markers, err := parseMarkers(string(text))
	if err != nil {
		t.Fatalf("%s: %v", file, err)
	}
	return markers
}

func parseMarkers(script string) (Markers, error) {
	m := Markers{Tier: "fast", Servers: 1}
	commands, _, _ := strings.Cut(script, "\n-- ")
	for line := range strings.Lines(commands) {
		switch line = strings.TrimSpace(line); line {
		case "# tier: slow", "# tier: timed":
			m.Tier = strings.TrimPrefix(line, "# tier: ")
		case "# servers: 3":
			m.Servers = 3
		case "# ensemble: exclusive":
			m.Exclusive = true
		default:
			if markerLike().MatchString(line) {
				return m, fmt.Errorf(`unknown marker %q, want "# tier: slow", "# tier: timed", "# servers: 3" or "# ensemble: exclusive"`, line)
			}
		}
	}
	return m, nil
}

// IsSlowScript reports whether the fast tier skips a script.
func IsSlowScript(t *testing.T, file string) bool {
	t.Helper()
	return ScriptMarkers(t, file).Tier != "fast"
}

// RunsScript reports whether this run includes the tier of a script.
func RunsScript(t *testing.T, file string) bool {
	t.Helper()
	return runsTier(ScriptMarkers(t, file).Tier)
}
