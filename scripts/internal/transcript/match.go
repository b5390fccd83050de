package transcript

import (
	"regexp"
	"slices"
	"strings"
)

// placeholders replace values that vary between runs, in both expected and actual output.
var placeholders = []struct {
	text *regexp.Regexp
	name string
}{
	{regexp.MustCompile(`(\d{4}-\d\d-\d\d[T ])?\d\d:\d\d:\d\d(\.\d+)?(Z|[+-]\d\d:\d\d)?`), "<time>"},
	{regexp.MustCompile(`\b((\d+(\.\d+)?(ns|µs|ms|s|m|h|d|y))+|less than a second)\b( ago)?`), "<duration>"},
	{regexp.MustCompile(`\b0x[0-9a-f]+\b|[0-9a-f]{8}(-?[0-9a-f]{4}){4}[0-9a-f]{8}`), "<id>"},
	{regexp.MustCompile(`\b[\w.-]+:\d+\b`), "<host:number>"},
}

// dateLine matches the line that watch prints if midnight passes during a run.
var dateLine = regexp.MustCompile(`^── \d{4}-\d\d-\d\d ──$`)

// normalize prepares lines for comparison. It collapses whitespace, drops empty lines and date lines, and replaces
// the text matched by varies and by placeholders with fixed strings.
func normalize(lines []string, varies []*regexp.Regexp) []string {
	var normal []string
	for _, line := range lines {
		line = strings.Join(strings.Fields(line), " ")
		for _, re := range varies {
			line = re.ReplaceAllLiteralString(line, "<varies>")
		}
		for _, p := range placeholders {
			line = p.text.ReplaceAllLiteralString(line, p.name)
		}
		if line != "" && !dateLine.MatchString(line) {
			normal = append(normal, line)
		}
	}
	return normal
}

// matches reports whether the terminal output in screen matches the expected lines in page. In the expected
// lines, "…" is a wildcard.
func matches(page, screen []string, varies []*regexp.Regexp) bool {
	var pattern strings.Builder
	for _, line := range normalize(page, varies) {
		if line == "…" {
			pattern.WriteString(`(.*\n)*`)
		} else {
			pattern.WriteString(strings.ReplaceAll(regexp.QuoteMeta(line), "…", ".*") + `\n`)
		}
	}
	shown := strings.Join(slices.Concat(normalize(screen, varies), []string{""}), "\n")
	return regexp.MustCompile("^" + pattern.String() + "$").MatchString(shown)
}
