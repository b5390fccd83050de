package compat

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// A release's control.txt file records requests to "zooctl cluster control" and their replies. The current build must
// give the same replies.
func TestClusterControlProtocolIsBackwardCompatible(t *testing.T) {
	all := releases(t)
	t.Parallel()

	for _, r := range all {
		file := r.file("control.txt")
		if _, err := os.Stat(file); os.IsNotExist(err) {
			continue // the release added nothing to the protocol
		}
		t.Run(string(r), func(t *testing.T) { replay(t, file) })
	}
}

// replay sends the requests recorded in file to 'cluster control' and checks the replies. The file's header documents
// its format.
func replay(t *testing.T, file string) {
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	defer cancel()
	control := exec.CommandContext(ctx, "zooctl", "cluster", "control")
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

// isolatedEnv returns an environment without the user's settings and files.
func isolatedEnv(t *testing.T) []string {
	env := slices.DeleteFunc(os.Environ(), func(v string) bool { return strings.HasPrefix(v, "ZOOCTL_") })
	dir := t.TempDir()
	return append(env, "XDG_CONFIG_HOME="+dir, "XDG_STATE_HOME="+dir, "XDG_CACHE_HOME="+dir)
}
