package compat

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// change is an entry of changes.txt, the list of intentional differences between a release and the current build. The
// header of that file documents the format.
type change struct {
	line                    int            // line number at which the entry starts
	input, variant, command *regexp.Regexp // nil matches everything
	sections                []section
}

// section is a group of rules in the allowlist changes.txt. The rules say which lines a new build may add to or remove
// from one kind of output, such as stdout.
type section struct {
	what           *regexp.Regexp
	removed, added []*regexp.Regexp
}

var sectionHeading = regexp.MustCompile(`^(status|stdout|stderr|requests|(znode|file) .+):$`)

func parseChanges(text string) ([]*change, error) {
	var all []*change
	var current *change
	for i, line := range strings.Split(text, "\n") {
		var err error
		switch rule, indented := strings.CutPrefix(line, "    "); {
		case strings.HasPrefix(line, "#"):
		case strings.TrimSpace(line) == "":
			current = nil
		case indented && current == nil:
			err = errors.New("an entry must start with a reason")
		case indented:
			err = current.parseRule(rule)
		case current == nil:
			current = &change{line: i + 1}
			all = append(all, current)
		case current.sections != nil:
			err = errors.New("want an indent of four spaces, or a blank line before the next entry")
		}
		if err != nil {
			return nil, fmt.Errorf("changes.txt:%d: %w", i+1, err)
		}
	}

	isEmpty := func(s section) bool { return s.removed == nil && s.added == nil }
	for _, c := range all {
		if c.input == nil && c.command == nil || c.sections == nil || slices.ContainsFunc(c.sections, isEmpty) {
			return nil, fmt.Errorf(`changes.txt:%d: an entry needs "input:" or "$", and sections with "-" or "+" lines`, c.line)
		}
	}
	return all, nil
}

// parseRule parses one indented line of the allowlist file changes.txt, and adds the rule on that line to c.
func (c *change) parseRule(rule string) (err error) {
	keyword, expression, _ := strings.Cut(rule, " ")
	selector := map[string]**regexp.Regexp{"input:": &c.input, "variant:": &c.variant, "$": &c.command}[keyword]
	var re *regexp.Regexp
	switch last := len(c.sections) - 1; {
	case selector != nil && *selector == nil && last < 0:
		*selector, err = regexp.Compile(expression)
	case sectionHeading.MatchString(rule):
		re, err = compileAnchored(strings.TrimSuffix(rule, ":"))
		c.sections = append(c.sections, section{what: re})
	case keyword == "-" && last >= 0:
		re, err = compileAnchored(expression)
		c.sections[last].removed = append(c.sections[last].removed, re)
	case keyword == "+" && last >= 0:
		re, err = compileAnchored(expression)
		c.sections[last].added = append(c.sections[last].added, re)
	default:
		err = fmt.Errorf("unexpected line %q", rule)
	}
	return err
}

func compileAnchored(expression string) (*regexp.Regexp, error) {
	return regexp.Compile("^(?:" + expression + ")$")
}

func (s section) accepts(d difference) bool {
	if !s.what.MatchString(oneLine(d.what)) {
		return false
	}
	removed, added := d.lines()
	return allMatch(removed, s.removed) && allMatch(added, s.added)
}

func allMatch(lines []string, expressions []*regexp.Regexp) bool {
	for _, line := range lines {
		if !slices.ContainsFunc(expressions, func(re *regexp.Regexp) bool { return re.MatchString(strings.TrimSuffix(line, "\n")) }) {
			return false
		}
	}
	return true
}

// applyChanges filters differences through the allowlist in changes.txt. It returns the differences that are not
// allowed, and the allowlist entries that matched.
func applyChanges(changes []*change, input, variant string, all []difference) (left []difference, used []*change) {
	selects := func(re *regexp.Regexp, text string) bool { return re == nil || re.MatchString(text) }
	for _, d := range all { // the slice lists differences in command results first, then those in the final znodes and files
		accepted := false
		for _, c := range changes {
			applies := selects(c.command, oneLine(d.command)) || d.command == "" && slices.Contains(used, c)
			if applies && selects(c.input, input) && selects(c.variant, variant) &&
				slices.ContainsFunc(c.sections, func(s section) bool { return s.accepts(d) }) {
				accepted, used = true, append(used, c)
			}
		}
		if !accepted {
			left = append(left, d)
		}
	}
	return left, used
}

// usageNote returns the message that the test logs when the allowlist entry c matches a difference between two zooctl
// versions. The log is later searched for these messages to find entries that never matched.
func (c *change) usageNote() string {
	return fmt.Sprintf("changes.txt:%d accepts a difference\n", c.line)
}

// unusedIn returns the allowlist entries that matched no difference in a test run, according to that run's log.
func unusedIn(log string, changes []*change) []*change {
	return slices.DeleteFunc(slices.Clone(changes), func(c *change) bool { return strings.Contains(log, c.usageNote()) })
}

// checkInputSelectors fails the test if an entry in the allowlist changes.txt refers to a nonexistent test case.
func checkInputSelectors(t *testing.T, changes []*change, inputs []input) {
	t.Helper()
	for _, c := range changes {
		if c.input != nil && !slices.ContainsFunc(inputs, func(in input) bool { return c.input.MatchString(in.Name) }) {
			t.Errorf("changes.txt:%d: unused entry: no input matches %q", c.line, c.input)
		}
	}
}

func TestAllowlistOfChangesSuppressesOnlyTheListedDifferences(t *testing.T) {
	changes, err := parseChanges(`# A comment.

It hid a failure.
    variant: as written
    $ zooctl rm
    status:
    - 0
    + 6
    stdout:
    - done
    znode /a:
    + kept
`)
	require.NoError(t, err)

	of := func(command, what, old, now string) difference {
		return difference{subject{command: command, what: what}, old, now}
	}
	status, znode := of("zooctl rm /a", "status", "0", "6"), of("", "znode /a", "", "kept")
	for name, c := range map[string]struct {
		all  []difference
		left int
	}{
		"everything listed":           {[]difference{status, of("zooctl rm /a", "stdout", "a\ndone\n", "a\n"), znode}, 0},
		"another status":              {[]difference{of("zooctl rm /a", "status", "0", "66")}, 1},
		"another command":             {[]difference{status, of("zooctl ls /a", "status", "0", "6")}, 1},
		"another line":                {[]difference{status, of("zooctl rm /a", "stdout", "a\ndone\n", "")}, 1},
		"a repeated line":             {[]difference{of("zooctl rm /a", "stdout", "a\ndone\n", "a\na\n")}, 1},
		"reordered lines":             {[]difference{of("zooctl rm /a", "stdout", "a\nb\ndone\n", "b\na\n")}, 1},
		"another znode":               {[]difference{status, of("", "znode /a/b", "", "kept")}, 1},
		"a znode without its command": {[]difference{znode}, 1},
	} {
		if left, _ := applyChanges(changes, "scripts/rm", "as written", c.all); len(left) != c.left {
			t.Errorf("%s: got %v, want %d differences", name, left, c.left)
		}
	}

	left, used := applyChanges(changes, "scripts/rm", "JSON", []difference{status})
	assert.NotEmpty(t, left, "remaining differences for an unlisted variant")
	assert.Empty(t, used, "entries used for an unlisted variant")
}

func TestParseChangesRejectsMalformedEntries(t *testing.T) {
	for _, text := range []string{
		"No difference.\n    $ zooctl rm\n",
		"No lines.\n    $ zooctl rm\n    status:\n",
		"No command.\n    status:\n    - 0\n",
		"No section.\n    $ zooctl rm\n    - 0\n",
		"Two commands.\n    $ rm\n    $ ls\n    status:\n    - 0\n",
		"A bad expression.\n    $ rm\n    status:\n    - (\n",
		"A bad indent.\n    $ rm\n    status:\n    - 0\n  + 1\n",
		"    $ no reason\n    status:\n    - 0\n",
	} {
		_, err := parseChanges(text)
		assert.Error(t, err, "parseChanges(%q)", text)
	}
}

// FuzzParseChanges checks that parsing and applying a changes.txt file never panics. The seeds are the real files of
// all releases, which must parse without error.
func FuzzParseChanges(f *testing.F) {
	files, _ := filepath.Glob(records + "/*/changes.txt") // the pattern is valid
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err == nil {
			_, err = parseChanges(string(text))
		}
		if err != nil {
			f.Fatalf("%s: %v", file, err)
		}
		f.Add(string(text))
	}

	f.Fuzz(func(_ *testing.T, text string) {
		if changes, err := parseChanges(text); err == nil {
			applyChanges(changes, "scripts/rm", "as written", []difference{{subject{1, "zooctl rm /a", "status"}, "0", "1"}})
		}
	})
}
