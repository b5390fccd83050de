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

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
)

// A release's control.txt file records requests to "zooctl cluster control" and their replies. The current build must
// give the same replies. Nightly runs replay the file against the released binary too, to verify the recording.
func TestClusterControlProtocolIsBackwardCompatible(t *testing.T) {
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
				replay(t, buildCommit(t, string(r)), file)
			})
		}
	}
}

// replay sends the requests recorded in file to 'cluster control' and checks the replies. The file's header documents
// its format.
func replay(t *testing.T, program, file string) {
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	defer cancel()
	control := exec.CommandContext(ctx, program, "cluster", "control")
	control.Dir, control.Env, control.Stderr = t.TempDir(), isolatedEnv(t), t.Output()
	requests, err := control.StdinPipe()
	require.NoError(t, err)
	stdout, err := control.StdoutPipe()
	require.NoError(t, err)

	require.NoError(t, control.Start())
	defer func() {
		require.NoError(t, requests.Close())
		require.NoError(t, control.Wait())
	}()

	replies := bufio.NewReader(stdout)
	var scope struct{ Connect, Direct string }
	for i, line := range strings.Split(readFile(t, file), "\n") {
		switch kind, text, _ := strings.Cut(line, " "); kind {
		case "", "#":
		case ">":
			_, err := fmt.Fprintln(requests, text)
			require.NoError(t, err)
		case "<":
			var want, got map[string]any
			require.NoError(t, json.Unmarshal([]byte(text), &want))
			reply, err := replies.ReadBytes('\n')
			where := fmt.Sprintf("%s:%d", file, i+1)
			require.NoError(t, err, "%s: read the reply", where)
			require.NoError(t, json.Unmarshal(reply, &got), "%s: decode %s", where, reply)

			assert.True(t, covers(want, got, matchesReply), "%s: got the reply %s, want %s", where, reply, text)
			if want["error"] == nil {
				assert.Nil(t, got["error"], "%s: error in the reply", where)
			}
			require.NoError(t, json.Unmarshal(reply, &scope))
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
