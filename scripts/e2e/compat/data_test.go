package compat

import (
	"context"
	"encoding/json"
	"os"
	"os/exec"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/testwait"
)

// The test data holds files written by earlier zooctl releases. The script read.sh reads those files with the current
// build. Its output must match the output recorded with the earlier release, except that JSON may have new fields.
func TestCurrentBuildReadsDataWrittenByEarlierReleases(t *testing.T) {
	all := releases(t)

	// The files describe a local cluster with fixed ports, so releases can run in parallel only on separate networks.
	inOwnNetwork := func(program string) []string {
		return []string{"unshare", "--map-root-user", "--net", "sh", "-c", `ip link set lo up && exec "$0"`, program}
	}
	probe := inOwnNetwork("true")
	hasNamespaces := exec.Command(probe[0], probe[1:]...).Run() == nil

	for _, r := range all {
		t.Run(string(r), func(t *testing.T) {
			argv := []string{"./read.sh"}
			if hasNamespaces {
				t.Parallel()
				argv = inOwnNetwork("./read.sh")
			}
			checkData(t, r, argv)
		})
	}
}

// checkData unpacks the data of r, runs read.sh with the command line argv, and checks its output.
func checkData(t *testing.T, r release, argv []string) {
	home, err := os.MkdirTemp("", "zh-") // t.TempDir would be too long for a Unix socket path
	require.NoError(t, err)
	t.Cleanup(func() { _ = os.RemoveAll(home) })
	// tar -m gives the extracted files the current time. Otherwise zooctl would treat the files that it saved for
	// 'zooctl undo' as expired and discard them.
	output(t, ".", "tar", "-xmzf", r.file("data.tar.gz"), "-C", home)

	ctx, cancel := context.WithTimeout(t.Context(), testwait.Timeout)
	defer cancel()
	read := exec.CommandContext(ctx, argv[0], argv[1:]...)
	read.Env = append(os.Environ(), "RELEASES="+releasesUpTo(t, r), "HOME="+home, "XDG_STATE_HOME=", "XDG_CONFIG_HOME=", "GORACE=atexit_sleep_ms=0")
	var stderr strings.Builder
	read.Stderr = &stderr
	out, err := read.Output()
	if err != nil {
		t.Errorf("read.sh: %v", err)
	}

	want, got := splitByCommand(readFile(t, r.file("data.txt"))), splitByCommand(string(out))
	omitEmptyContainers(t, want)
	for i, w := range want {
		if i >= len(got) {
			t.Errorf("read.sh ran %d commands, want %d", i, len(want))
			break
		}
		if g := got[i]; !slices.EqualFunc(w, g, isCompatibleLine) {
			t.Errorf("the release printed:\n%s\nbut the current build prints:\n%s", strings.Join(w, "\n"), strings.Join(g, "\n"))
		}
	}

	if t.Failed() {
		t.Logf("stderr:\n%s", stderr.String())
	}
}

// omitEmptyContainers removes the empty container znodes from the first listing in the expected output. Some releases
// were recorded before the cluster had deleted them, whereas read.sh waits for that. Its second listing still has them.
func omitEmptyContainers(t *testing.T, commands [][]string) {
	t.Helper()
	i := slices.IndexFunc(commands, func(lines []string) bool { return strings.HasPrefix(lines[0], "$ zooctl get -o json ") })
	require.NotEqual(t, -1, i, "index of the znode listing in data.txt")
	for _, path := range []string{"/lock", "/semaphore", "/semaphore/leases"} {
		commands[i][0] = strings.Replace(commands[i][0], " "+path+" ", " ", 1)
		commands[i] = slices.DeleteFunc(commands[i], func(line string) bool { return strings.HasPrefix(line, `{"path":"`+path+`",`) })
	}
}

// splitByCommand splits the output of read.sh into one group of lines per command: the command, its output and its
// exit code.
func splitByCommand(text string) [][]string {
	var all [][]string
	for line := range strings.Lines(text) {
		if strings.HasPrefix(line, "$ ") || all == nil {
			all = append(all, nil)
		}
		last := &all[len(all)-1]
		*last = append(*last, strings.TrimSuffix(line, "\n"))
	}
	return all
}

// isCompatibleLine reports whether two lines are equal, apart from additional JSON fields in got.
func isCompatibleLine(want, got string) bool {
	if want == got {
		return true
	}
	var w, g any
	trim := func(line string) []byte { return []byte(strings.TrimSuffix(line, ",")) }
	if json.Unmarshal(trim(want), &w) != nil || json.Unmarshal(trim(got), &g) != nil {
		return false
	}
	return covers(w, g, reflect.DeepEqual)
}

// covers reports whether two decoded JSON values match. Objects in "got" may have fields that "want" lacks. Scalars are
// compared with the "equal" callback.
func covers(want, got any, equal func(want, got any) bool) bool {
	switch want := want.(type) {
	case map[string]any:
		object, ok := got.(map[string]any)
		for key, value := range want {
			if v, found := object[key]; !found || !covers(value, v, equal) {
				return false
			}
		}
		return ok
	case []any:
		list, ok := got.([]any)
		return ok && slices.EqualFunc(want, list, func(w, g any) bool { return covers(w, g, equal) })
	}
	return equal(want, got)
}
