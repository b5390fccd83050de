package compat

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
)

// TestControl replays the 'cluster control' dialogues of the releases. The nightly run also replays each dialogue
// with its own release, to show that the expected replies are the released ones.
func TestControl(t *testing.T) {
	all := releases(t)
	t.Parallel()
	for _, r := range all {
		file := r.file("control.txt")
		if _, err := os.Stat(file); os.IsNotExist(err) {
			continue // the release added nothing to the protocol
		}
		t.Run(string(r)+"/current", func(t *testing.T) { replay(t, "zooctl", file) })
		if testkind.Nightly() {
			t.Run(string(r)+"/released", func(t *testing.T) {
				needHistory(t)
				replay(t, built(t, string(r)), file)
			})
		}
	}
}

// replay runs the dialogue in file, whose header documents the format.
func replay(t *testing.T, program, file string) {
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	defer cancel()
	control := exec.CommandContext(ctx, program, "cluster", "control")
	control.Dir, control.Env, control.Stderr = t.TempDir(), isolatedEnv(t), t.Output()
	requests, err := control.StdinPipe()
	must(t, err)
	stdout, err := control.StdoutPipe()
	must(t, err)
	must(t, control.Start())
	defer func() {
		must(t, requests.Close())
		must(t, control.Wait())
	}()

	replies := bufio.NewReader(stdout)
	var scope struct{ Connect, Direct string }
	for i, line := range strings.Split(readFile(t, file), "\n") {
		switch kind, text, _ := strings.Cut(line, " "); kind {
		case "", "#":
		case ">":
			_, err := fmt.Fprintln(requests, text)
			must(t, err)
		case "<":
			var want, got map[string]any
			must(t, json.Unmarshal([]byte(text), &want))
			reply, err := replies.ReadBytes('\n')
			if err != nil || json.Unmarshal(reply, &got) != nil || !covers(want, got, matchesReply) || want["error"] == nil && got["error"] != nil {
				t.Errorf("%s:%d: got %s (error: %v), want %s", file, i+1, reply, err, text)
			}
			must(t, json.Unmarshal(reply, &scope))
		case "$":
			c := exec.CommandContext(ctx, "sh", "-ec", text)
			c.Dir, c.Env = control.Dir, append(control.Environ(), "CONNECT="+scope.Connect, "DIRECT="+scope.Direct)
			if out, err := c.CombinedOutput(); err != nil {
				t.Fatalf("%s:%d: %v\n%s", file, i+1, err, out)
			}
		default:
			t.Fatalf("%s:%d: unexpected line %q", file, i+1, line)
		}
	}
}

// matchesReply compares two JSON values. An expected string that starts with "~" is a regular expression for the
// encoded value.
func matchesReply(want, got any) bool {
	if text, _ := want.(string); strings.HasPrefix(text, "~") {
		encoded, err := json.Marshal(got)
		return err == nil && regexp.MustCompile(text[1:]).Match(encoded)
	}
	return want == got
}
