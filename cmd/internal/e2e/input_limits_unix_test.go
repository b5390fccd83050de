//go:build linux || darwin

package e2e_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/wire/wiretest/faultproxy"
)

func TestCommandsRejectOversizedStdinAndInputFiles(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	fixture := newFaultFixture(t)
	p := faultproxy.New(t, fixture.conn.Server(), faultproxy.Rules{})
	sparse := filepath.Join(t.TempDir(), "state")
	cmdtest.WriteFile(t, sparse, `{"paths":["`)
	require.NoError(t, os.Truncate(sparse, 1<<30+1))

	// After each line, encoding/json copies the unfinished task onto itself. That costs nothing in a normal build, but
	// the race detector checks every byte, which takes quadratic time. 'make race' therefore gets fewer, longer lines.
	width := 4000
	if testing.Short() {
		width = 4_000_000
	}
	openTask := filepath.Join(t.TempDir(), "task")
	cmdtest.WriteFile(t, openTask, "{\n"+strings.Repeat(strings.Repeat(" ", width)+"\n", 100_000_000/width))

	const longLine = "head -c 100000000 /dev/zero | %s"
	for _, line := range []faultCase{
		{text: "pool submit /p --json", wrapper: longLine, status: exit.BadData},
		{text: "pool submit /p --json", wrapper: "cat '" + openTask + "' | %s", status: exit.BadData},
		{text: "shell", wrapper: longLine, status: exit.BadData},
		{text: "zkcli -server $ZOOCTL_SERVERS", wrapper: longLine, status: 1},
		{text: "watch /t --state '" + sparse + "'", wrapper: "%s", status: exit.BadData},
	} {
		got, stderr := fixture.run(t.Context(), t, p, line)
		assert.Equal(t, line.status, got.status, "exit code of %q: %.300s", line.text, stderr)
		assert.True(t, strings.Contains(stderr, "has more than"), "%q printed %.300q, want an error about the input size", line.text, stderr)
	}
}

func TestJSONErrorsEscapeControlCharacters(t *testing.T) {
	t.Parallel()
	out := cmdtest.Run(t, exit.Usage, newFaultFixture(t).conn.Server(), "get", "-o", "json", "/a\u009b\u202e")
	assert.NotRegexp(t, "[\u009b\u202e]", out, "the JSON error should contain no raw control characters")
	assert.Contains(t, out, `\u009b\u202e`, "JSON error")
}
