package compat

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
)

// applyExceptions changes the scripts of a release as its exceptions.txt says.
func applyExceptions(t *testing.T, r release, scripts map[string]string) {
	t.Helper()
	exceptions, err := parseExceptions(readFile(t, r.file("exceptions.txt")))
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range exceptions {
		if !strings.Contains(scripts[e.script], e.old) {
			t.Fatalf("exceptions.txt: %s has no lines\n%s", e.script, e.old)
		}
		scripts[e.script] = strings.ReplaceAll(scripts[e.script], e.old, e.now)
	}
}

var (
	firstFile   = regexp.MustCompile(`(?m)^-- .+ --$`)
	stderrCheck = regexp.MustCompile(`(?m)^(! )?stderr .*\n`)
	noCheck     = regexp.MustCompile(`(?m)^(#.*|\[apache\] skip .*)?\n`)
)

// checksOf returns a script without what makes no difference here: checks of stderr, comments, and whether it
// skips Apache ZooKeeper.
func checksOf(script string) string { return withoutCommands(withoutStderr(script), noCheck) }

// withoutStderr takes the checks of stderr out of a script.
func withoutStderr(script string) string { return withoutCommands(script, stderrCheck) }

// withoutCommands takes lines out of a script, and leaves its files alone.
func withoutCommands(script string, lines *regexp.Regexp) string {
	end := len(script)
	if at := firstFile.FindStringIndex(script); at != nil {
		end = at[0]
	}
	return lines.ReplaceAllString(script[:end], "") + script[end:]
}

// exception is a difference between the release and today: lines of a script, and what
// holds in their place.
type exception struct{ script, old, now string }

// parseExceptions reads exceptions: a line "SCRIPT: REASON", then "- " before each old line and "+ "
// before each new one. Remarks begin with "#".
func parseExceptions(text string) ([]exception, error) {
	var all []exception
	for i, line := range strings.Split(strings.TrimSuffix(text, "\n"), "\n") {
		script, reason, heading := strings.Cut(line, ": ")
		var last *exception
		if len(all) > 0 {
			last = &all[len(all)-1]
		}
		switch old, isOld := strings.CutPrefix(line, "- "); {
		case line == "" || line[0] == '#':
		case isOld && last != nil && last.now == "":
			last.old += old + "\n"
		case strings.HasPrefix(line, "+ ") && last != nil && last.old != "":
			last.now += line[2:] + "\n"
		case heading && strings.HasSuffix(script, ".txtar") && reason != "":
			all = append(all, exception{script: script})
		default:
			return nil, fmt.Errorf("exceptions.txt:%d: want \"SCRIPT: REASON\", \"- OLD\" or \"+ NEW\"", i+1)
		}
	}
	return all, nil
}
