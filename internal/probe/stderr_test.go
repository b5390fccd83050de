package probe

import (
	"context"
	"os"
	"os/exec"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
)

func TestDescribeAddsTheLastLineOfStderr(t *testing.T) {
	tests := []struct{ name, stderr, want string }{
		{"no output", "", "refused"},
		{"blank lines", " \n\n", "refused"},
		{"several lines", "one\n  two \n \n", `refused (stderr: "two")`},
		{"a progress meter", "10%\r20%\rfailed", `refused (stderr: "failed")`},
		{"control characters", "\x1b[2J\xff\n", `refused (stderr: "\x1b[2J\xff")`},
		{"a long line", "x" + strings.Repeat("é", 1<<20), `refused (stderr: "x` + strings.Repeat("é", 99) + `…")`},
		{"a line after a long one", strings.Repeat("x", 300) + "\nend", `refused (stderr: "end")`},
	}

	for _, tt := range tests {
		err := CaptureStderr(func(stderr *os.File) error {
			_, err := stderr.WriteString(tt.stderr)
			require.NoError(t, err, "%s: writing to stderr", tt.name)
			return errRefused
		})

		assert.ErrorIs(t, err, errRefused, "%s: CaptureStderr", tt.name)
		assert.EqualError(t, err, "refused", "%s: the message that may be published", tt.name)
		assert.Equal(t, tt.want, Describe(err), "%s: Describe", tt.name)
	}
}

func TestDaemonThatKeepsStderrOpenIsNeitherAwaitedNorKilled(t *testing.T) {
	testkind.Unix(t, "sh")

	daemon := exec.CommandContext(t.Context(), "sh", "-c", "read line; echo late >&2")
	input, err := daemon.StdinPipe()
	require.NoError(t, err, "StdinPipe")

	err = CaptureStderr(func(stderr *os.File) error {
		daemon.Stderr = stderr
		require.NoError(t, daemon.Start(), "starting the daemon")
		stderr.WriteString("no disk\n")
		return errRefused
	})
	assert.Equal(t, `refused (stderr: "no disk")`, Describe(err), "Describe")

	input.Close()
	assert.NoError(t, daemon.Wait(), "exit of a daemon that writes after the check")
}

func TestCheckThatTimesOutKeepsItsStderr(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()

		check := func(ctx context.Context) error {
			<-ctx.Done()
			return &stderrError{ctx.Err(), "connecting"}
		}

		var got string
		Repeat(ctx, check, 0, func(result error) {
			got = Describe(result)
			cancel()
		})
		assert.Equal(t, `the check took longer than 10s (stderr: "connecting")`, got, "Describe")
	})
}
