package compat

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

// difference holds two versions of one output, such as a command's stdout. The field "old" comes from an earlier zooctl
// release, and "now" from the current build. A field is empty if that build produced no such output.
type difference struct {
	subject
	old, now string
}

// pairs matches the observations of two results. index gives the position of each subject in all.
func pairs(old, now *result) (all []difference, index map[subject]int) {
	index = map[subject]int{}
	for i, f := range slices.Concat(old.observations, now.observations) {
		if _, known := index[f.subject]; !known {
			index[f.subject], all = len(all), append(all, difference{subject: f.subject})
		}

		// Two znodes can be recorded under the same name, because the test replaces random IDs in names with a
		// placeholder. Append to the recorded text, so that the second znode does not overwrite the first.
		if d := &all[index[f.subject]]; i < len(old.observations) {
			d.old += f.text
		} else {
			d.now += f.text
		}
	}
	return all, index
}

func differences(old, now *result) []difference {
	all, index := pairs(old, now)
	isHarmless := func(d difference) bool {
		switch {
		case d.what != "status" && (old.statusOnly || now.statusOnly):
			return true
		case d.what != "stderr" && d.what != "requests":
			return slices.EqualFunc(strings.Split(d.old, "\n"), strings.Split(d.now, "\n"), isCompatibleLine)
		}

		// If the command's exit code differs between the two builds, ignore its stderr and request count. They are expected
		// to differ too, and the exit code is reported separately.
		if status := all[index[subject{d.n, d.command, "status"}]]; status.old != status.now {
			return true
		}

		if d.what == "stderr" {
			return d.old != "" || d.now == ""
		}
		before, errBefore := strconv.Atoi(d.old)
		after, errAfter := strconv.Atoi(d.now)
		return errBefore != nil || errAfter != nil || after <= 2*before
	}

	return slices.DeleteFunc(slices.Clone(all), isHarmless)
}

// isAmong reports whether the given list contains a difference that matches d. A match has the same command, the same
// kind of output (such as stdout) and the same text from the old release. For request counts the text may differ,
// because the counts depend on timing.
func (d difference) isAmong(others []difference) bool {
	return slices.ContainsFunc(others, func(o difference) bool { return o.subject == d.subject && (o.old == d.old || d.what == "requests") })
}

// lines computes a line diff from d.old to d.now. A line that has moved counts as both removed and added.
func (d difference) lines() (removed, added []string) {
	rest := slices.Collect(strings.Lines(d.now))
	for line := range strings.Lines(d.old) {
		i := slices.IndexFunc(rest, func(other string) bool {
			return strings.HasSuffix(line, "\n") == strings.HasSuffix(other, "\n") && isCompatibleLine(strings.TrimSuffix(line, "\n"), strings.TrimSuffix(other, "\n"))
		})
		if i < 0 {
			removed = append(removed, line)
		} else {
			added, rest = append(added, rest[:i]...), rest[i+1:]
		}
	}
	return removed, append(added, rest...)
}

// report formats d as a heading followed by the removed lines (prefixed with "-") and the added lines ("+"). The list
// of intentional differences, changes.txt, uses the same format.
func (d difference) report(heading string) string {
	if d.command != "" {
		heading += "$ " + oneLine(d.command) + "\n"
	}
	removed, added := d.lines()
	return heading + oneLine(d.what) + ":\n" + prefixLines("- ", removed) + prefixLines("+ ", added)
}

func oneLine(text string) string { return strings.ReplaceAll(text, "\n", `\n`) }

func prefixLines(mark string, lines []string) (text string) {
	const maxLines = 20
	for _, line := range lines[:min(len(lines), maxLines)] {
		text += fmt.Sprintf("%s%.500s\n", mark, strings.TrimSuffix(line, "\n"))
	}
	if len(lines) > maxLines {
		text += mark + "…\n"
	}
	return text
}

func TestComparingReleasesIgnoresOnlyBackwardCompatibleOutputChanges(t *testing.T) {
	for _, c := range []struct {
		name, command string
		old, now      [2]string // status and stdout
		counts        bool
	}{
		{"a status", "zooctl get /a", [2]string{"0"}, [2]string{"66"}, true},
		{"a usage error that is now accepted", "zooctl get /a", [2]string{"64"}, [2]string{"0"}, true},
		{"a number", "zooctl count /a", [2]string{"0", "3\n"}, [2]string{"0", "4\n"}, true},
		{"a sequence number", "zooctl create -s /a", [2]string{"0", "/a0000000001\n"}, [2]string{"0", "/a0000000002\n"}, true},
		{"a final newline", "zooctl get /a", [2]string{"0", "x"}, [2]string{"0", "x\n"}, true},
		{"the order", "zooctl ls /", [2]string{"0", "a\nb\n"}, [2]string{"0", "b\na\n"}, true},
		{"a lost field", "zooctl stat /a", [2]string{"0", `{"a":1,"b":2}`}, [2]string{"0", `{"a":1}`}, true},
		{"a new field", "zooctl stat /a", [2]string{"0", `{"a":1}`}, [2]string{"0", `{"a":1,"b":2}`}, false},
		{"a time and a zxid", "zooctl stat /a", [2]string{"0", "10:00:01 0x100000002"}, [2]string{"0", "10:00:02 0x100000003"}, false},
		{"help", "zooctl help ls", [2]string{"0", "old"}, [2]string{"0", "new"}, false},
	} {
		var old, now result
		old.addCommand(c.command, outcome{status: c.old[0], stdout: c.old[1]})
		now.addCommand(c.command, outcome{status: c.now[0], stdout: c.now[1]})
		found := differences(&old, &now)
		assert.Equal(t, c.counts, len(found) > 0, "whether %s is reported; differences: %v", c.name, found)
	}
}

// A command has regressed if it prints a new warning or sends more than twice as many requests as in the old release.
func TestReleaseComparisonDetectsRegressions(t *testing.T) {
	const warning = "zooctl: a warning\n"
	for name, c := range map[string]struct {
		old, now outcome
		want     string
	}{
		"a new warning":            {outcome{status: "0"}, outcome{status: "0", stderr: warning}, "stderr"},
		"a reworded warning":       {outcome{status: "0", stderr: "x"}, outcome{status: "0", stderr: warning}, ""},
		"a removed warning":        {outcome{status: "0", stderr: warning}, outcome{status: "0"}, ""},
		"an explained failure":     {outcome{status: "1"}, outcome{status: "1", stderr: warning}, ""},
		"twice the requests":       {outcome{status: "0", requests: 4}, outcome{status: "0", requests: 8}, ""},
		"more than twice":          {outcome{status: "0", requests: 4}, outcome{status: "0", requests: 9}, "requests"},
		"a command that works now": {outcome{status: "64"}, outcome{status: "0", stderr: warning, requests: 9}, "status"},
		"a race":                   {outcome{status: "0", racy: true}, outcome{status: "0", stderr: warning, requests: 9, racy: true}, ""},
	} {
		var old, now result
		old.addCommand("zooctl get /a", c.old)
		now.addCommand("zooctl get /a", c.now)
		got := ""
		for _, d := range differences(&old, &now) {
			got += d.what
		}
		if got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
