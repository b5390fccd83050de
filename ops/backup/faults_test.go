package backup_test

import (
	"bytes"
	"encoding/base64"
	"fmt"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/backup"
)

// traceFunc is an io.Writer that passes each line of a connection's request log to the function.
type traceFunc func(line string)

func (f traceFunc) Write(line []byte) (int, error) { f(string(line)); return len(line), nil }

// TestExportAndImportRestoreTheTreeDespiteServerCrashes kills all servers in the middle of an export, a deletion, an
// import and a diff. BACKUP_ZNODES sets the size of the subtree.
func TestExportAndImportRestoreTheTreeDespiteServerCrashes(t *testing.T) {
	testkind.Slow(t)
	testkind.SlowOnApache(t)

	zk, ctx := clustertest.New(t, clustertest.Size(3)), t.Context()
	c := dial(t, zk.Servers(), alice)
	original := binaryTree(t, testzk.EnvInt(t, "BACKUP_ZNODES", 3000), ops.FormatACL(c.Identities()[0]))
	must.Get(backup.Apply(ctx, c, original, exact))(t)

	var file bytes.Buffer
	withCrash(t, zk, "multiRead", func(c *ops.Conn) error {
		s, err := backup.Export(ctx, c, "/r", &file, backup.ExportOptions{Format: backup.Format{Zstd: true}})
		if err == nil {
			assert.True(t, s.Stable, "whether Export reports a stable snapshot")
		}
		return err
	})

	withCrash(t, zk, "multi", func(c *ops.Conn) error {
		_, err := c.Remove(ctx, "/r", ops.RemoveOptions{Recursive: true})
		return err
	})

	withCrash(t, zk, "multi", func(c *ops.Conn) error {
		n, err := backup.Import(ctx, c, bytes.NewReader(file.Bytes()), backup.ImportOptions{})
		assert.LessOrEqual(t, n[backup.Keep], 0, "znodes that survived the deletion")
		return err
	})

	withCrash(t, zk, "getACL", func(c *ops.Conn) error {
		for d, err := range backup.Diff(ctx, original, &backup.Subtree{Conn: c, Path: "/r"}, backup.Ignore{}, nil) {
			return fmt.Errorf("%s differs: %v", d.Path, err)
		}
		return nil
	})
}

// binaryTree returns a backup of znodes with non-text data. Every tenth znode has the given ACL entry.
func binaryTree(t *testing.T, znodes int, entry string) backup.Tree {
	records := []string{"path: /r"}
	for i := range znodes {
		record := fmt.Sprintf("path: /r/%04d", i/1000)
		if i%1000 > 0 {
			record += fmt.Sprintf("/%03d", i%1000)
		}
		record += "\ndata_b64: " + base64.StdEncoding.EncodeToString(fmt.Append([]byte{0xff, 0}, i))
		if i%10 == 0 {
			record += "\nacl: ['" + entry + "']"
		}
		records = append(records, record)
	}
	return treeOf(t, records...)
}

// withCrash calls the work function with a new session. It kills and restarts all servers as soon as the first request
// of type op has been answered.
func withCrash(t *testing.T, zk *clustertest.Ensemble, op string, work func(*ops.Conn) error) {
	t.Helper()
	reached, killed := make(chan struct{}), make(chan struct{})
	wait := sync.OnceFunc(func() { close(reached); <-killed })
	c, err := ops.Dial(t.Context(), ops.Config{
		Servers: zk.Addresses(), Auth: []ops.Auth{alice}, ConnectTimeout: testwait.Timeout, SessionTimeout: testwait.Timeout,
		Trace: traceFunc(func(line string) {
			if strings.HasPrefix(line, op+" ") {
				wait()
			}
		}),
	})
	require.NoError(t, err)
	defer c.Close()

	done := make(chan error, 1)
	go func() { done <- work(c) }()
	select {
	case <-reached:
	case err := <-done:
		t.Fatalf("the operation returned %v, want it to send a %s request first", err, op)
	}

	zk.Kill("all")
	close(killed)
	zk.Start("all")
	require.NoError(t, <-done)
}
