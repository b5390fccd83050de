package backup_test

import (
	"context"
	"fmt"
	"io"
	"iter"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest/faultproxy"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/backup"
)

// pathTree is a tree of empty znodes, whose root comes first. Unlike a file, it does not validate the paths.
type pathTree []string

func (p pathTree) Root() string { return p[0] }

func (p pathTree) Nodes(context.Context) iter.Seq2[backup.Node, error] {
	return func(yield func(backup.Node, error) bool) {
		for _, path := range p {
			if !yield(backup.Node{Path: path}, nil) {
				return
			}
		}
	}
}

// wideTreeWith returns /r, a branch /r/a that fills the first batch of an import, and then the given paths.
func wideTreeWith(paths ...string) pathTree {
	tree := pathTree{"/r", "/r/a"}
	for i := range 1000 {
		tree = append(tree, fmt.Sprint("/r/a/", i))
	}
	return append(tree, paths...)
}

func TestImportReadsOnlyZnodesThatMayExist(t *testing.T) {
	t.Parallel()
	servers, direct := startWithAuth(t, alice)
	create(t, direct, "/r", "")
	create(t, direct, "/r/ab", "")
	create(t, direct, "/r/ab/x", "mine")

	proxy := faultproxy.New(t, servers, faultproxy.Rules{Request: func(r faultproxy.Request) faultproxy.Fate {
		for _, op := range append(r.Ops, wire.MultiOp{Path: r.Path}) {
			assert.NotContains(t, op.Path, "/r/a/late", "path of a read")
		}
		return faultproxy.Fate{}
	}})

	tree := wideTreeWith("/r/a/late", "/r/a/late/below", "/r/ab", "/r/ab/x")
	plan, err := backup.NewPlan(t.Context(), dial(t, proxy.Addr), tree, backup.ImportOptions{Overwrite: true})
	require.NoError(t, err)
	assert.Equal(t, len(tree)-3, plan.Counts()[backup.Create], "znodes to create")
	assert.Equal(t, 1, plan.Counts()[backup.Change], "znodes to change")
}

func TestImportRejectsInvalidPathBelowMissingParentBeforeWriting(t *testing.T) {
	t.Parallel()
	_, c := startWithAuth(t, alice)

	_, err := backup.NewPlan(t.Context(), c, wideTreeWith("/r/a/\x01"), backup.ImportOptions{})
	assert.ErrorIs(t, err, ops.ErrBadPath, "NewPlan")
}

// After a lost reply, the import must look for the znodes that it has planned to create.
func TestImportFindsItsZnodesBelowNewParentAfterLostReply(t *testing.T) {
	t.Parallel()
	servers, direct := startWithAuth(t, alice)

	transactions := 0
	proxy := faultproxy.New(t, servers, faultproxy.Rules{Request: func(r faultproxy.Request) faultproxy.Fate {
		if r.Op != wire.OpMulti {
			return faultproxy.Fate{}
		}

		// Stop an import that repeats the transaction, because it would do so for ever.
		transactions++
		if transactions > 1 {
			return faultproxy.Fate{Code: wire.CodeNoAuth}
		}
		return faultproxy.Fate{CutReply: true}
	}})

	must.Get(backup.Apply(t.Context(), dial(t, proxy.Addr), pathTree{"/r", "/r/a", "/r/a/b"}, backup.ImportOptions{}))(t)
	assert.Equal(t, []string{"b"}, clustertest.Children(t, direct, "/r/a"), "children of /r/a")
}

// countingReader counts the bytes that are read from it.
type countingReader struct {
	io.ReadSeeker

	bytes int
}

func (r *countingReader) Read(b []byte) (int, error) {
	n, err := r.ReadSeeker.Read(b)
	r.bytes += n
	return n, err
}

func TestDiffParsesFileOnce(t *testing.T) {
	t.Parallel()

	for name, paths := range map[string][]string{"sorted": {"/r", "/r/a", "/r/b"}, "unsorted": {"/r", "/r/b", "/r/a"}} {
		text := "format: zooctl-export/1\nroot: /r\n---\npath: " + strings.Join(paths, "\n---\npath: ") + "\n---\nend: 3\n"
		in := &countingReader{ReadSeeker: strings.NewReader(text)}
		file := must.Get(backup.OpenFile(in))(t)
		in.bytes = 0

		for d, err := range backup.Diff(t.Context(), file, pathTree{"/r", "/r/a", "/r/b"}, backup.Ignore{}, nil) {
			t.Errorf("Diff of the %s file yielded %q, %v, want nothing", name, d.Path, err)
		}
		assert.Equal(t, len(text), in.bytes, "bytes read from the %s file", name)
	}
}
