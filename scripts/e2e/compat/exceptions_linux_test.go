package compat

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// applyExceptions patches the test scripts of release r where zooctl's behavior has since changed on purpose. The
// patches are in the release's exceptions.txt.
func applyExceptions(t *testing.T, r release, scripts map[string]string) {
	t.Helper()
	exceptions, err := parseExceptions(readFile(t, r.file("exceptions.txt")))
	require.NoError(t, err)
	for _, e := range exceptions {
		require.NoError(t, e.apply(scripts), r.file("exceptions.txt"))
	}
}

var (
	firstFile   = regexp.MustCompile(`(?m)^-- .+ --$`)
	stderrCheck = regexp.MustCompile(`(?m)^(! )?stderr .*\n`)
	noCheck     = regexp.MustCompile(`(?m)^(#.*|\[apache\] skip .*)?\n`)
)

// checksOf returns a test script without the lines that the compatibility tests ignore: stderr assertions, comments,
// and commands that skip the test on Apache ZooKeeper.
func checksOf(script string) string { return withoutCommands(withoutStderr(script), noCheck) }

// withoutStderr removes the stderr assertions from a script.
func withoutStderr(script string) string { return withoutCommands(script, stderrCheck) }

// withoutCommands removes the lines that match the regular expression from a txtar test script. It does not change the
// files embedded in the script.
func withoutCommands(script string, lines *regexp.Regexp) string {
	end := len(script)
	if at := firstFile.FindStringIndex(script); at != nil {
		end = at[0]
	}
	return lines.ReplaceAllString(script[:end], "") + script[end:]
}

// exception is a patch that lets a test script from an earlier release pass with the current zooctl, after an intended
// change in behavior. The patches are listed in exceptions.txt.
type exception struct{ script, old, now string }

// apply applies the patch e to the test script named e.script. It returns an error if the patch has no effect.
func (e exception) apply(scripts map[string]string) error {
	edited := strings.ReplaceAll(scripts[e.script], e.old, e.now)
	if checksOf(edited) == checksOf(scripts[e.script]) {
		return fmt.Errorf("unused entry for %s: replacing %q changes no line that the test runs", e.script, e.old)
	}
	scripts[e.script] = edited
	return nil
}

// parseExceptions parses exceptions.txt. An entry is a line "SCRIPT: REASON", followed by old lines that start with
// "- " and new lines that start with "+ ". Comments start with "#".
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

func TestPatchForOldTestScriptIsRejectedIfItHasNoEffect(t *testing.T) {
	scripts := map[string]string{"a.txtar": "stdout old\nstderr warning\n"}
	for name, e := range map[string]exception{
		"a missing script":     {script: "b.txtar", old: "stdout old\n"},
		"a missing line":       {script: "a.txtar", old: "stdout other\n"},
		"no lines":             {script: "a.txtar"},
		"an ignored assertion": {script: "a.txtar", old: "stderr warning\n"},
	} {
		assert.ErrorContains(t, e.apply(scripts), "unused entry", "exception with %s", name)
	}
	require.NoError(t, exception{"a.txtar", "stdout old\n", "stdout new\n"}.apply(scripts))
	assert.Equal(t, "stdout new\nstderr warning\n", scripts["a.txtar"], "edited script")
}
