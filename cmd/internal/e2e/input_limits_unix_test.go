//go:build linux || darwin

package e2e_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/ops/wire/wiretest/faultproxy"
)

func TestOversizedInputIsRejected(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	lab := newFaultLab(t)
	p := faultproxy.New(t, lab.conn.Server(), faultproxy.Rules{})
	sparse := filepath.Join(t.TempDir(), "state")
	cmdtest.WriteFile(t, sparse, `{"paths":["`)
	if err := os.Truncate(sparse, 1<<30+1); err != nil {
		t.Fatal(err)
	}
	const longLine = "head -c 100000000 /dev/zero | %s"
	for _, line := range []faultLine{
		{text: "pool submit /p --json", within: longLine, status: exit.BadData},
		{text: "pool submit /p --json", within: "{ echo '{'; yes '" + strings.Repeat(" ", 4000) + "'; } | head -c 100000000 | %s", status: exit.BadData},
		{text: "shell", within: longLine, status: exit.BadData},
		{text: "zkcli -server $ZOOCTL_SERVERS", within: longLine, status: 1},
		{text: "watch /t --state '" + sparse + "'", within: "%s", status: exit.BadData},
	} {
		if got, stderr := lab.run(t.Context(), t, p, line); got.status != line.status || !strings.Contains(stderr, "has more than") {
			t.Errorf("%s: exit code %d: %.300s", line.text, got.status, stderr)
		}
	}
}

func TestJSONErrorsEscapeControlCharacters(t *testing.T) {
	t.Parallel()
	out := cmdtest.Run(t, exit.Usage, newFaultLab(t).conn.Server(), "get", "-o", "json", "/a\u009b\u202e")
	if strings.ContainsAny(out, "\u009b\u202e") || !strings.Contains(out, `\u009b\u202e`) {
		t.Errorf("got %q", out)
	}
}
