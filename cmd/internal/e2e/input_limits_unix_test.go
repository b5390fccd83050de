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

	const longLine = "head -c 100000000 /dev/zero | %s"
	for _, line := range []faultCase{
		{text: "pool submit /p --json", wrapper: longLine, status: exit.BadData},
		{text: "pool submit /p --json", wrapper: "{ echo '{'; yes '" + strings.Repeat(" ", 4000) + "'; } | head -c 100000000 | %s", status: exit.BadData},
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
