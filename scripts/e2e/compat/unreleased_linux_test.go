package compat

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/testutil/testwait"
)

// unreleasedScripts returns the test scripts that were added or changed between two source trees. A command that a
// new check rejects usually appears only in these scripts.
func unreleasedScripts(t *testing.T, oldSource, newSource string) (all []input) {
	t.Helper()
	released := scriptsIn(t, oldSource)
	for name, text := range scriptsIn(t, newSource) {
		if text != released[name] {
			all = append(all, input{Name: "new/" + strings.TrimSuffix(name, ".txtar"), Script: withoutStderr(text), Unreleased: true})
		}
	}
	return byName(all)
}

// compareUnreleased runs an unreleased script with both builds, and reports the new refusals and warnings.
func (r *jobRunner) compareUnreleased() {
	r.compare("as written", func(round int) []difference {
		r.scriptTimeout = testwait.Timeout
		started := time.Now()
		now := r.runInput(newProgram, r.chroot, round, false)

		// With the release, the script may wait forever for a feature that does not exist yet.
		r.scriptTimeout = 2*time.Since(started) + 10*time.Second
		old := r.runInput(oldProgram, r.chroot, round, false)

		return newComplaints(old, now)
	})
}

// newComplaints returns the commands that succeeded with the release, and now fail or print more lines on stderr.
// Other differences are expected, because the script tests behaviour that the release lacks.
func newComplaints(old, now *result) (found []difference) {
	all, index := pairs(old, now)
	for _, d := range all {
		if d.what != "status" && d.what != "stderr" {
			continue
		}

		status := all[index[subject{d.n, d.command, "status"}]]
		if status.old != "0" || status.now == "" {
			continue
		}

		refused := d.what == "status" && d.now != "0"
		warned := d.what == "stderr" && strings.Count(d.now, "\n") > strings.Count(d.old, "\n")
		if refused || warned {
			found = append(found, d)
		}
	}
	return found
}

func TestUnreleasedScriptReportsOnlyNewRefusalsAndWarnings(t *testing.T) {
	const notice, warning = "zooctl: a notice\n", "zooctl: a warning\n"
	for name, c := range map[string]struct {
		old, now outcome
		want     string
	}{
		"a refusal":                {outcome{status: "0"}, outcome{status: "64", stderr: warning}, "status"},
		"a warning":                {outcome{status: "0"}, outcome{status: "0", stderr: warning}, "stderr"},
		"a warning after a notice": {outcome{status: "0", stderr: notice}, outcome{status: "0", stderr: notice + warning}, "stderr"},
		"a reworded notice":        {outcome{status: "0", stderr: notice}, outcome{status: "0", stderr: warning}, ""},
		"a new feature":            {outcome{status: "64"}, outcome{status: "0", stderr: notice}, ""},
		"another failure":          {outcome{status: "70"}, outcome{status: "65"}, ""},
		"a corrected result":       {outcome{status: "0", stdout: "1\n"}, outcome{status: "0", stdout: "2\n", requests: 9}, ""},
	} {
		var old, now result
		old.addCommand("zooctl get /a", c.old)
		now.addCommand("zooctl get /a", c.now)

		got := ""
		for _, d := range newComplaints(&old, &now) {
			got += d.what
		}
		assert.Equal(t, c.want, got, "kind of difference reported for %s", name)
	}
}

func TestUnreleasedScriptsAreTheAddedAndChangedOnes(t *testing.T) {
	oldSource, newSource := t.TempDir(), t.TempDir()
	for name, texts := range map[string][2]string{
		"same":    {"exec true\n", "exec true\n"},
		"warns":   {"exec true\n", "exec true\nstderr warning\n"},
		"added":   {"", "exec true\n"},
		"removed": {"exec true\n", ""},
	} {
		for i, source := range []string{oldSource, newSource} {
			if texts[i] != "" {
				writeFile(t, source+"/cmd/testdata/script/"+name+".txtar", texts[i])
			}
		}
	}

	var names []string
	for _, in := range unreleasedScripts(t, oldSource, newSource) {
		names = append(names, in.Name)
	}
	assert.Equal(t, []string{"new/added", "new/warns"}, names, "unreleased scripts")
}

// This test checks the comparison itself. The newer of the two releases has a refusal and a warning that the older lacks.
func TestCompatibilityCheckDetectsRefusalInUnreleasedScript(t *testing.T) {
	j := newJob(t, "478c3a99", "272bd949")
	j.Input.Unreleased = true
	j.Input.Script = `env ZOOCTL_SERVERS=$ENSEMBLE
exec zooctl mkdir -p /app/a /top
exec zooctl rm -r top
exits 64 zooctl rm 'app//*'
`

	log, passed := j.run(t)
	assert.False(t, passed, "the comparison passed:%s", log)
	assert.Regexp(t, `\$ zooctl rm -r top\n.*stderr:`, log, "reported differences")
	assert.Regexp(t, `\$ zooctl rm 'app//\*'\n.*status:`, log, "reported differences")
	assert.NotContains(t, log, "$ zooctl mkdir", "reported differences")

	j.Changes = "Refusal.\n    $ app//\n    status:\n    - 0\n    + 64\n\nWarning.\n    $ rm -r top\n    stderr:\n    + .*top-level.*\n"
	log, passed = j.run(t)
	assert.True(t, passed, "the comparison must pass once the differences are listed:%s", log)
}
