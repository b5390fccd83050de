//go:build unix

package znode_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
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

func TestMixedExportIsRejectedThroughDescriptorNames(t *testing.T) {
	const mixed = "format: zooctl-export/1\nroot: /app\n---\npath: /app\n---\nend: 1\nmixed: true\n"
	f := newExportFixture(t)

	stdout, _ := f.run(65, mixed, "cp", "@-", "@/dev/stdout", "--overwrite")
	assert.Empty(t, stdout, "output of cp")

	testkind.Linux(t, "/dev/stdin is a link to a descriptor")
	name := filepath.Join(f.dir, "mixed.yaml")
	require.NoError(t, os.WriteFile(name, []byte(mixed), 0o600))
	file := must.Get(os.Open(name))(t)
	defer file.Close()

	f.prepare = func(cmd *exec.Cmd) { cmd.Stdin = file }
	f.messages(65, "import /dev/stdin /copy")
}
