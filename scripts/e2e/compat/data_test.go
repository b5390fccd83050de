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
	"time"
)

// TestData has today's program read all that the release has stored, and go on with it. Its
// answers must be those of the release. JSON may have gained fields.
// It runs beside no other test, since the recorded cluster has fixed ports.
func TestData(t *testing.T) {
	for _, r := range releases(t) {
		t.Run(string(r), func(t *testing.T) { checkData(t, r) })
	}
}

func checkData(t *testing.T, r release) {
	home, err := os.MkdirTemp("", "zh-") // short enough for a socket
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(home) })
	// With -m the files are new: old entries of the undo journal would expire.
	if out, err := exec.Command("tar", "-xmzf", r.file("data.tar.gz"), "-C", home).CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()
	read := exec.CommandContext(ctx, "./read.sh")
	read.Env = append(os.Environ(), "RELEASES="+upTo(t, r), "HOME="+home, "XDG_STATE_HOME=", "XDG_CONFIG_HOME=", "GORACE=atexit_sleep_ms=0")
	var said strings.Builder
	read.Stderr = &said
	out, err := read.Output()
	if err != nil {
		t.Errorf("read.sh: %v", err)
	}
	text, err := os.ReadFile(r.file("data.txt"))
	if err != nil {
		t.Fatal(err)
	}
	want, got := answers(string(text)), answers(string(out))
	for i, w := range want {
		if i >= len(got) {
			t.Errorf("nothing is read after %d of %d commands", i, len(want))
			break
		}
		if g := got[i]; !slices.EqualFunc(w, g, same) {
			t.Errorf("the release:\n%s\ntoday:\n%s", strings.Join(w, "\n"), strings.Join(g, "\n"))
		}
	}
	if t.Failed() {
		t.Logf("stderr:\n%s", said.String())
	}
}

// answers returns the lines of each command of read.sh: the command, its output, its status.
func answers(text string) [][]string {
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

// same reports whether got says at least what want says.
func same(want, got string) bool {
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

// covers reports whether the JSON value got equals want, apart from additional fields. equal compares scalars.
func covers(want, got any, equal func(want, got any) bool) bool {
	switch want := want.(type) {
	case map[string]any:
		object, ok := got.(map[string]any)
		for key, value := range want {
			if v, there := object[key]; !there || !covers(value, v, equal) {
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
