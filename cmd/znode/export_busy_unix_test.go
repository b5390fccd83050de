//go:build unix

package znode_test

import (
	"os/exec"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/ops"
)

func TestStableExportSaysThatItsTemporaryFileDidNotFit(t *testing.T) {
	f := newExportFixture(t)
	must.Get(f.conn.Set(t.Context(), "/app/b", make([]byte, 500_000), ops.Any))(t)

	// The limit allows the compressed export, but not the temporary file.
	f.prepare = func(cmd *exec.Cmd) {
		cmd.Path = "/bin/sh"
		cmd.Args = append([]string{"sh", "-c", `ulimit -f 100 && exec "$@"`, "sh"}, cmd.Args...)
	}

	const export = "export /app app.jsonl.gz --quiet"
	assert.Empty(t, f.messages(0, export), "messages for a quiet subtree")

	f.makeBusy()
	assert.Regexp(t, "cannot write a temporary file in .*; set TMPDIR", f.messages(1, export), "messages")

	f.prepare = nil
	assert.Empty(t, f.messages(0, export), "messages with enough space")
}
