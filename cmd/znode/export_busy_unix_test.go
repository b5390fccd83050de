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

	export := []string{"export", "/app", "app.jsonl.gz", "--stable", "--quiet"}
	assert.Empty(t, f.run(0, "", export...), "output for a quiet subtree")

	f.busy = true
	assert.Regexp(t, "could not follow the changes: cannot write a temporary file in .*; set TMPDIR", f.run(1, "", export...), "output")

	f.prepare = nil
	assert.Empty(t, f.run(0, "", export...), "output with enough space")
}
