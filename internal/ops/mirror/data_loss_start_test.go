package mirror_test

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/ops/folder"
	"github.com/zooctl/zooctl/internal/ops/mirror"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest/faultproxy"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/watch"
)

// TestStartDuringAnImport checks that a starting mirror waits for missing znodes only after a data loss, and only once.
func TestStartDuringAnImport(t *testing.T) {
	testkind.Embedded(t, "needs a new ensemble with low zxids")
	t.Parallel()

	for name, c := range map[string]struct {
		isLost, otherSource bool
		isMarked, dryRun    bool   // an earlier mirror has recorded the loss; this one only previews
		removed             string // this znode is deleted first
		created, late       string // these are created before the start, and when the mirror begins to wait
		wantFile            bool   // the file of /m/b is kept
		wantWaits           int32
	}{
		"the import is unfinished":   {isLost: true, created: "/m /m/a", late: "/m/b", wantFile: true, wantWaits: 1},
		"the import is complete":     {isLost: true, created: "/m /m/a /m/b", wantFile: true, wantWaits: 1},
		"the import has not begun":   {isLost: true, late: "/m/b", wantFile: true, wantWaits: 1},
		"the servers are other ones": {isLost: true, otherSource: true, created: "/m /m/a"},
		"a dry run":                  {isLost: true, dryRun: true, created: "/m /m/a"},
		"later writes hide the loss": {isMarked: true, removed: "/m/b", late: "/m/b", wantFile: true, wantWaits: 1},
		"a znode was deleted":        {removed: "/m/b"},
		"the subtree was recreated":  {removed: "/m", created: "/m /m/a"},
		"the subtree was deleted":    {removed: "/m"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()

			// The last child gets a zxid that the new ensemble will not reach.
			f := start(t, "/m/a")
			for range 30 {
				must.Get(f.c.Set(f.ctx, "/m/a", nil, ops.Any))(t)
			}
			f.create("/m/b")
			_, earlier := f.open(mirror.Options{})
			earlier.Close()
			if c.isMarked {
				manifest := must.Get(os.ReadFile(filepath.Join(f.dir, folder.Written)))(t)
				f.write(folder.Written, string(manifest)+"+/data-lost\n")
			}

			if c.isLost {
				f.servers = clustertest.Start(t, 1)
				f.c = testzk.Dial(t, f.servers)
			} else {
				must.Get(f.c.Remove(f.ctx, c.removed, ops.RemoveOptions{Recursive: true}))(t)
			}
			for path := range strings.FieldsSeq(c.created) {
				f.create(path)
			}

			var waits, notices atomic.Int32
			proxy := faultproxy.New(t, testzk.First(f.servers), faultproxy.Rules{Request: func(r faultproxy.Request) faultproxy.Fate {
				if r.Op == wire.OpGetAllChildrenNumber && waits.Add(1) == 1 && c.late != "" {
					_, err := f.c.Create(f.ctx, c.late, nil, ops.CreateOptions{})
					assert.NoError(t, err, "creating %s", c.late)
				}
				return faultproxy.Fate{}
			}})

			opts := watch.Options{Paths: []string{"/m"}, Recursive: true, Values: true, OnMessage: func(string) { notices.Add(1) }}
			beginImport := func() {
				f.create("/m")
				f.create("/m/a")
			}
			mirror.Retainer{Top: "/m", Dir: f.dir, OtherSource: c.otherSource, DryRun: c.dryRun, OnWait: beginImport}.AddTo(&opts)

			w := must.Get(watch.Open(f.ctx, func(context.Context, int64) (*ops.Conn, error) { return testzk.Dial(t, proxy.Addr), nil }, opts))(t)
			defer w.Close()
			must.Get(mirror.New(w, "/m", f.dir, mirror.Options{}))(t).Close()

			_, hasFile := files(t, f.dir)["b"]
			assert.Equal(t, c.wantFile, hasFile, "whether the file of /m/b exists")
			assert.Equal(t, c.wantWaits, waits.Load(), "number of requests that count the znodes")
			assert.Equal(t, c.wantWaits, notices.Load(), "number of notices of a data loss")
		})
	}
}
