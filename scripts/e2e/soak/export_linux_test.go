package soak

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os/exec"
	"strconv"
	"strings"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/ops"
)

const (
	writeInterval = 100 * time.Millisecond
	branches      = 10
	leaves        = 200
)

// tree is a subtree that is exported while it changes. Transaction n stores n in the root, creates leaf n, and
// deletes the oldest leaf. The root's value therefore determines what else a consistent export contains.
type tree struct {
	*host
	conn *ops.Conn

	writes                         int
	consistent, inconsistent, busy int // numbers of exports
}

func branchPath(n int) string { return fmt.Sprint("/tree/", n%branches) }

func leafPath(n int) string { return fmt.Sprint(branchPath(n), "/", n) }

// stateAfter returns the paths and values of the tree after transaction n.
func stateAfter(n int) map[string]string {
	state := map[string]string{"/tree": strconv.Itoa(n)}
	for i := range branches {
		state[branchPath(i)] = ""
	}
	for i := max(1, n-leaves+1); i <= n; i++ {
		state[leafPath(i)] = strconv.Itoa(i)
	}
	return state
}

func newTree(h *host) *tree {
	cfg := ops.Config{
		Servers:        h.servers,
		SessionTimeout: testwait.SessionTimeout,
		ConnectTimeout: testwait.Timeout,
	}
	conn, err := ops.Dial(h.t.Context(), cfg)
	require.NoError(h.t, err, "connect the writer")
	h.t.Cleanup(func() { conn.Close() })

	txn := []ops.Op{ops.CreateOp("/tree", []byte("0"), ops.CreateOptions{})}
	for i := range branches {
		txn = append(txn, ops.CreateOp(branchPath(i), nil, ops.CreateOptions{}))
	}
	_, err = conn.Multi(h.t.Context(), txn)
	require.NoError(h.t, err, "create the tree")

	return &tree{host: h, conn: conn}
}

// write attempts the next transaction. It is a compare-and-set on the root, so an unknown outcome does no harm.
func (tr *tree) write(ctx context.Context) {
	stat, err := tr.conn.Stat(ctx, "/tree")
	if err != nil {
		assert.NoError(tr.t, tr.conn.Err(), "session of the writer")
		return
	}

	n := int(stat.Version) + 1
	value := []byte(strconv.Itoa(n))
	txn := []ops.Op{ops.SetOp("/tree", value, stat.Version), ops.CreateOp(leafPath(n), value, ops.CreateOptions{})}
	if n > leaves {
		txn = append(txn, ops.DeleteOp(leafPath(n-leaves), ops.Any))
	}

	if _, err := tr.conn.Multi(ctx, txn); err == nil {
		tr.writes++
	}
}

// export makes a stable export and compares it with the writer's history. The rate limit makes each scan overlap
// several writes.
func (tr *tree) export() {
	_, err := tr.run("", "export", "/tree", "tree.jsonl", "--rate", "200")
	if exit, ok := errors.AsType[*exec.ExitError](err); ok && exit.ExitCode() == 1 {
		tr.t.Log(err)
		tr.busy++
		return
	}
	if !assert.NoError(tr.t, err, "export the tree") {
		return
	}

	got := make(map[string]string)
	for line := range strings.Lines(tr.read("tree.jsonl")) {
		var record struct{ Path, Data string }
		assert.NoError(tr.t, json.Unmarshal([]byte(line), &record), "parse the exported line %q", line)
		if record.Path != "" {
			got[record.Path] = record.Data
		}
	}

	n, _ := strconv.Atoi(got["/tree"]) // a bad value fails the comparison
	if assert.Equal(tr.t, stateAfter(n), got, "stable export whose root is that of transaction %d", n) {
		tr.consistent++
	} else {
		tr.inconsistent++
	}
}

func (tr *tree) check() {
	tr.t.Logf("exports: %d consistent, %d inconsistent, %d gave up, during %d writes", tr.consistent, tr.inconsistent, tr.busy, tr.writes)
	assert.Positive(tr.t, tr.writes, "writes to the tree")

	// One success would prove little, because the tree does not change while the servers are stalled.
	assert.Greater(tr.t, tr.consistent, tr.busy, "successful exports, compared with those that gave up")
}
